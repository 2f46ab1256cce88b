using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading.Channels;
using Divvy.Lab.Bridging;
using Divvy.TestKit;

namespace Divvy.Lab.Tests.Bridging;

/// <summary>A bridge on virtual time, with both ends of its connections in the test's hands.</summary>
internal sealed class BridgeRig : IAsyncDisposable
{
    public static readonly TimeSpan Patience = ManualTimeProvider.DefaultWait;

    private readonly List<Socket> sockets = [];
    private readonly Channel<string> log = Channel.CreateUnbounded<string>();

    public BridgeRig(Func<BridgeSettings, BridgeSettings>? change = null)
    {
        Server.Start();
        var settings = new BridgeSettings(new(IPAddress.Loopback, 0), new("127.0.0.1", ((IPEndPoint)Server.LocalEndpoint).Port));
        Bridge = new Bridge(change?.Invoke(settings) ?? settings, Time, line => log.Writer.TryWrite(line));
    }

    public TcpListener Server { get; } = new(IPAddress.Loopback, 0);

    public ManualTimeProvider Time { get; } = new();

    public Bridge Bridge { get; }

    /// <summary>The fault is so many of the choices that the fixed seed draws it.</summary>
    public static BridgeRig With(ConnectionFault fault, TimeSpan rxDelay = default) => new(settings => settings with
    {
        Faults = new() { Rate = 1, OfConnections = [.. Enumerable.Repeat(fault, 1000)], RxDelay = rxDelay },
    });

    public static BridgeRig With(LinkShape tx) => new(settings => settings with { Tx = tx });

    public Task<string> LoggedAsync() => log.Reader.ReadAsync().AsTask().WaitAsync(Patience);

    public async Task<Socket> DialAsync()
    {
        sockets.Add(new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true });
        await sockets[^1].ConnectAsync(Bridge.Address);
        return sockets[^1];
    }

    public async Task<(Socket Client, Socket Server)> ConnectAsync()
    {
        var client = await DialAsync();
        sockets.Add(await Server.AcceptSocketAsync().WaitAsync(Patience));
        return (client, sockets[^1]);
    }

    /// <summary>Returns when the bridge has sent it on or queued it.</summary>
    public void Send(Socket client, string text)
    {
        var expected = Bridge.Tx.Bytes + text.Length;
        client.Send(Encoding.ASCII.GetBytes(text));
        SpinWait.SpinUntil(() => Bridge.Tx.Bytes >= expected, Patience).ShouldBeTrue($"the bridge did not take '{text}'");
    }

    public static async Task<string> ReadAsync(Socket socket, int count)
    {
        var bytes = new byte[count];
        await new NetworkStream(socket).ReadExactlyAsync(bytes).AsTask().WaitAsync(Patience);
        return Encoding.ASCII.GetString(bytes);
    }

    /// <summary>What comes until the end of the stream or a reset.</summary>
    public static async Task<byte[]> RestAsync(Socket socket)
    {
        var (all, buffer) = (new MemoryStream(), new byte[65536]);
        try
        {
            while (await socket.ReceiveAsync(buffer).WaitAsync(Patience) is > 0 and var count)
                all.Write(buffer, 0, count);
        }
        catch (SocketException)
        {
            // A reset is an end too.
        }
        return all.ToArray();
    }

    /// <summary>Sends and ends the stream; returns what arrived.</summary>
    public static async Task<byte[]> CarryAsync(Socket from, Socket to, byte[] bytes)
    {
        var arriving = RestAsync(to);
        await from.SendAsync(bytes).WaitAsync(Patience);
        from.Shutdown(SocketShutdown.Send);
        return await arriving;
    }

    public async ValueTask DisposeAsync()
    {
        await Bridge.DisposeAsync().AsTask().WaitAsync(Patience);
        sockets.ForEach(socket => socket.Dispose());
        Server.Dispose();
    }
}
