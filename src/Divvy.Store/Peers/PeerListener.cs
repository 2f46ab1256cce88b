using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Divvy.Rpc.Sockets;
using Divvy.Rpc.Threading;

namespace Divvy.Store.Peers;

/// <summary>Takes connections at one URL: TLS if the URL says so, the hello, the admission, then the frames. Each
/// connection has a thread.</summary>
internal sealed class PeerListener : IAsyncDisposable
{
    private const int Backlog = 128;

    private readonly PeerRegistry registry;
    private readonly PeerLinkContext context;
    private readonly PeerTls? tls;
    private readonly Socket? socket;
    private readonly CancellationTokenSource stopping = new();
    private readonly CancellationToken stopped;
    private readonly Lock gate = new();
    private readonly HashSet<Task> serving = [];
    private readonly Task accepting;

    private PeerListener(Socket? socket, Uri url, PeerRegistry registry, PeerLinkContext context, PeerTls? tls)
    {
        (this.socket, this.registry, this.context, this.tls) = (socket, registry, context, tls);
        stopped = stopping.Token;
        Url = url;
        accepting = socket is null ? Task.CompletedTask : DedicatedThread.Run("divvy peer port", Accept);
    }

    /// <summary>Where it listens, with the port it got.</summary>
    public Uri Url { get; }

    /// <exception cref="IOException">The address is taken or not this machine's; says so with the URL.</exception>
    public static PeerListener Open(Uri url, PeerRegistry registry, PeerLinkContext context, PeerTls? tls)
    {
        Socket? socket = null;
        try
        {
            var address = IPAddress.TryParse(url.IdnHost, out var parsed)
                ? parsed
                : Dns.GetHostAddresses(url.IdnHost).OrderBy(address => address.AddressFamily).First();
            if (address.Equals(IPAddress.IPv6Any) && !Socket.OSSupportsIPv6)
                address = IPAddress.Any;
            socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            if (address.Equals(IPAddress.IPv6Any))
                socket.DualMode = true;
            socket.Bind(new IPEndPoint(address, url.Port));
            socket.Listen(Backlog);
            var port = ((IPEndPoint)socket.LocalEndPoint!).Port;
            return new PeerListener(socket, new UriBuilder(url) { Port = port }.Uri, registry, context, tls);
        }
        catch (SocketException failure)
        {
            socket?.Dispose();
            var hint = failure.SocketErrorCode == SocketError.AddressAlreadyInUse
                ? "another process uses the port; stop it or choose another peer URL"
                : failure.Message;
            throw new IOException($"cannot listen for peers at {url}: {hint}", failure);
        }
    }

    /// <summary>One without a port, which is given its connections.</summary>
    public static PeerListener Unbound(Uri url, PeerRegistry registry, PeerLinkContext context, PeerTls? tls) =>
        new(null, url, registry, context, tls);

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync().ConfigureAwait(false);
        socket?.Dispose();
        await accepting.ConfigureAwait(false);
        Task[] all;
        lock (gate)
            all = [.. serving];
        await Task.WhenAll(all).ConfigureAwait(false);
        stopping.Dispose();
    }

    public void Serve(Socket accepted)
    {
        lock (gate)
        {
            serving.RemoveWhere(task => task.IsCompleted);
            if (serving.Count < context.Options.Limits.InboundConnections)
            {
                serving.Add(DedicatedThread.Run("divvy peer in", () => ServeAndClose(accepted)));
                return;
            }
        }

        registry.LogRefusal(Url.ToString(), "too many connections");
        accepted.Dispose();
    }

    private void Accept()
    {
        while (!stopped.IsCancellationRequested)
        {
            try
            {
                Serve(socket!.Accept());
            }
            catch (Exception end) when (stopped.IsCancellationRequested
                && end is SocketException or ObjectDisposedException)
            {
                return;
            }
            catch (SocketException failure)
            {
                // The other side went away in between, or descriptors ran out: neither is for ever.
                context.Logger.AcceptFailed(Url, failure.Message);
                Task.WaitAny(Task.Delay(PeerLinkContext.FirstBackoff, context.Timers, stopped));
            }
        }
    }

    private void ServeAndClose(Socket accepted)
    {
        var remote = "an unknown address";
        try
        {
            remote = $"{accepted.RemoteEndPoint}";
            using var peer = new PeerSocket(new BlockingSocketStream(accepted));
            Serve(peer);
        }
        catch (Exception failure) when (failure is InvalidDataException or OperationCanceledException
            or TimeoutException || FrameConnection.IsOfConnection(failure))
        {
            if (!stopped.IsCancellationRequested)
                registry.LogRefusal(remote, RefusalOf(failure));
        }
        catch (Exception failure)
        {
            context.Logger.Defect(failure, remote);
        }
        finally
        {
            accepted.Dispose();
        }
    }

    private static string RefusalOf(Exception failure) => failure switch
    {
        TimeoutException => "it sent nothing for too long",
        InvalidDataException => $"it sent something other than a hello: {failure.Message}",
        AuthenticationException => failure.Message,
        _ => FrameConnection.Describe(failure),
    };

    private void Serve(PeerSocket socket)
    {
        socket.Raw.Limit(context.Options.DialTimeout);
        using var aborting = stopped.Register(socket.Raw.Abort);
        if (tls?.SecuresInbound(Url, socket.Raw.Socket, context.Options.DialTimeout) == true)
            socket.Stream = tls.SecureServer(socket.Stream);
        using var reader = new FrameReader(socket.Stream) { MaxPayload = Hello.MaxBytes };
        var hello = Handshake.Receive(reader, FrameKind.Hello, Hello.Decode);
        if (!hello.AsksForInformation)
            ServeMember(socket, reader, hello);
        else if (TryAccept(socket, hello) && context.Options.RenewForGuest is { } renew)
            GuestRenewal.Serve(socket, reader, renew);
    }

    private bool TryAccept(PeerSocket socket, Hello hello)
    {
        var answer = registry.Decide(hello, socket, stopped);
        Handshake.Send(socket.Stream, FrameKind.HelloAnswer, answer.Encode());
        return answer.Status == HelloStatus.Accepted;
    }

    private void ServeMember(PeerSocket socket, FrameReader reader, Hello hello)
    {
        var sender = hello.Sender;
        FrameConnection frames;
        InboundConnection connection;
        lock (registry.AdmissionOf(hello))
        {
            if (!TryAccept(socket, hello))
                return;
            frames = new FrameConnection(socket, reader, context, context.CountersOf(sender.Id));
            connection = new InboundConnection(frames, sender, context);
            registry.Enter(connection);
        }

        using var owned = frames;
        context.Logger.Accepted(sender.Label, frames.Remote);
        try
        {
            var reason = connection.Run(stopped);
            if (!stopped.IsCancellationRequested)
                context.Logger.Ended(sender.Label, frames.Remote, reason);
        }
        finally
        {
            registry.Leave(connection);
        }
    }
}
