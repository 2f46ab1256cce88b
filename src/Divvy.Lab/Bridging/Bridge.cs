using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Divvy.Commands.Output;

namespace Divvy.Lab.Bridging;

/// <summary>A TCP proxy: accepts connections, draws a fault for each, and gives it a <see cref="Lane"/> each way.
/// Thread-safe.</summary>
internal sealed class Bridge : IAsyncDisposable
{
    public static readonly TimeSpan AcceptDelay = TimeSpan.FromSeconds(3);

    private const int LongestLifeSeconds = 5;

    private readonly ConcurrentDictionary<CancellationTokenSource, Task> connections = new();
    private readonly CancellationTokenSource stop = new();
    private readonly BridgeSettings settings;
    private readonly TimeProvider time;
    private readonly Action<string> log;
    private TcpListener listener;

    /// <exception cref="CommandException">It cannot listen.</exception>
    public Bridge(BridgeSettings settings, TimeProvider time, Action<string> log)
    {
        (this.settings, this.time, this.log) = (settings, time, log);
        (Tx, Rx) = (new Link(settings.Tx), new Link(settings.Rx));
        listener = Listen(settings.Listen);
        Address = (IPEndPoint)listener.LocalEndpoint;
        Accepting = AcceptAsync();
    }

    public IPEndPoint Address { get; }

    public Link Tx { get; }

    public Link Rx { get; }

    public int Connections => connections.Count;

    /// <summary>Fails when the port was lost in a reset.</summary>
    public Task Accepting { get; }

    /// <summary>Closes the connections that there are now.</summary>
    public Task CutAsync() => Task.WhenAll(connections.Select(one => Task.WhenAll(one.Key.CancelAsync(), one.Value)));

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await Accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        listener.Dispose();
        await CutAsync();
        stop.Dispose();
    }

    private static TcpListener Listen(IPEndPoint address)
    {
        try
        {
            var listener = new TcpListener(address);
            listener.Start();
            return listener;
        }
        catch (SocketException failure)
        {
            throw new CommandException(ExitCode.Conflict, $"cannot listen on {address}: {failure.Message}", failure);
        }
    }

    private async Task AcceptAsync()
    {
        var random = new Random(settings.Seed);
        while (true)
        {
            switch (settings.Faults.ForAccept(random))
            {
                case AcceptFault.Delay:
                    log($"accepting nothing for {AcceptDelay.TotalSeconds} s");
                    await Task.Delay(AcceptDelay, time, stop.Token);
                    break;
                case AcceptFault.ResetListen:
                    listener.Dispose();
                    listener = Listen(Address);
                    log("the port was closed and opened again");
                    break;
            }
            try
            {
                Take(await listener.AcceptSocketAsync(stop.Token), new Random(random.Next()));
            }
            catch (SocketException failure)
            {
                log($"cannot accept: {failure.Message}");
                await Task.Delay(AcceptDelay, time, stop.Token);
            }
        }
    }

    private void Take(Socket client, Random random)
    {
        if (connections.Count >= settings.MostConnections)
        {
            log($"{client.RemoteEndPoint}: closed, there are {settings.MostConnections} connections already");
            client.Dispose();
            return;
        }
        // Never disposed: it has no timer, and may be cancelled from anywhere at any time.
        var connection = new CancellationTokenSource();
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        connections[connection] = ended.Task;
        _ = ServeAsync();

        async Task ServeAsync()
        {
            try
            {
                await CarryAsync(client, random, connection);
            }
            catch (SocketException failure)
            {
                log($"cannot reach {settings.Forward.Host}:{settings.Forward.Port}: {failure.Message}");
            }
            finally
            {
                client.Dispose();
                connections.TryRemove(connection, out _);
                ended.SetResult();
            }
        }
    }

    private async Task CarryAsync(Socket client, Random random, CancellationTokenSource connection)
    {
        var fault = settings.Faults.ForConnection(random);
        if (fault != ConnectionFault.None)
            log($"{client.RemoteEndPoint}: {fault}");
        client.NoDelay = true;
        using var server = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        using var closingServer = connection.Token.Register(server.Dispose);
        using var closingClient = connection.Token.Register(client.Dispose);
        // Not ConnectAsync: after it the runtime watches the socket as well, and each read wakes two threads.
        await Task.Factory.StartNew(
            () => server.Connect(settings.Forward), default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        if (fault == ConnectionFault.ImmediateClose)
            return;
        var life = TimeSpan.FromSeconds(random.Next(LongestLifeSeconds) + 1);
        using var timer = fault == ConnectionFault.TimeClose
            ? time.CreateTimer(_ => connection.Cancel(), null, life, Timeout.InfiniteTimeSpan)
            : null;
        var (tx, rx) = settings.Faults.Lanes(fault);
        var lostLanes = 0;
        await Task.WhenAll(
            new Lane(client, server, Tx, tx, new Random(random.Next()), time).RunAsync(connection, Lost),
            new Lane(server, client, Rx, rx, new Random(random.Next()), time).RunAsync(connection, Lost));

        void Lost()
        {
            if (Interlocked.Increment(ref lostLanes) == 2 && fault == ConnectionFault.RandomBlackhole)
                connection.Cancel();
        }
    }
}
