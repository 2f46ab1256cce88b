using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Divvy.Store.Peers;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;

namespace Divvy.Node.Network;

/// <summary>One listening socket for Raft and HTTP. It peeks at a connection's first bytes, and gives the socket itself
/// to the store or to Kestrel, so that nothing stands between members afterwards.</summary>
internal sealed class SharedListener(Socket socket, PeerDoor door, NodeSecurity security)
    : IConnectionListenerFactory
{
    private const int MaxWaiting = 256;
    private const byte TlsHandshake = 0x16;

    private static readonly TimeSpan firstBytesWithin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan pause = TimeSpan.FromMilliseconds(20);
    private static readonly byte[] tlsRequired = [.. "HTTP/1.1 426 Upgrade Required\r\nUpgrade: TLS/1.2\r\n"u8,
        .. "Connection: Upgrade, close\r\n\r\nThis node port requires the nodes' secret or a certificate.\n"u8];

    private readonly Channel<Socket> http = Channel.CreateBounded<Socket>(MaxWaiting);
    private readonly Channel<Socket> http2 = Channel.CreateBounded<Socket>(MaxWaiting);
    private readonly SemaphoreSlim undecided = new(MaxWaiting);
    private readonly CancellationTokenSource closing = new();
    private Task? pump;

    public IPEndPoint EndPoint { get; } = (IPEndPoint)socket.LocalEndPoint!;

    /// <summary>The same address as another object. Without TLS, a Kestrel endpoint speaks only one protocol, so
    /// connections that begin with the HTTP/2 preface go to a second endpoint.</summary>
    public IPEndPoint Http2EndPoint => field ??= new(EndPoint.Address, EndPoint.Port);

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        pump ??= PumpAsync();
        return new(new Listener(this, ReferenceEquals(endpoint, Http2EndPoint) ? http2 : http));
    }

    private async Task PumpAsync()
    {
        while (true)
        {
            await undecided.WaitAsync(closing.Token);
            try
            {
                _ = RouteAsync(await socket.AcceptAsync(closing.Token));
            }
            catch (SocketException)
            {
                // The other side went away in between, or descriptors ran out: neither is for ever.
                undecided.Release();
                await Task.Delay(pause, closing.Token);
            }
        }
    }

    private async Task RouteAsync(Socket connection)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(closing.Token);
        limit.CancelAfter(firstBytesWithin);
        try
        {
            connection.NoDelay = true;
            var first = new byte[PeerDoor.FirstBytes];
            int count;
            while ((count = await connection.ReceiveAsync(first, SocketFlags.Peek, limit.Token))
                is > 0 and < PeerDoor.FirstBytes)
                await Task.Delay(pause, limit.Token);
            if (count > 0 && PeerDoor.IsPeer(first))
                door.Accept(connection);
            else if (count > 0 && (first[0] == TlsHandshake) != (security.Tls is not null))
                await RejectAsync(connection, limit.Token);
            else if (count == 0 || !(first.AsSpan().SequenceEqual("PRI "u8) ? http2 : http).Writer.TryWrite(connection))
                connection.Dispose();
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            connection.Dispose();
        }
        finally
        {
            undecided.Release();
        }
    }

    /// <summary>Only one side uses TLS. Kestrel would close the connection without telling either side why.</summary>
    private async Task RejectAsync(Socket connection, CancellationToken cancellationToken)
    {
        using var closed = connection;
        security.ReportInbound(connection.RemoteEndPoint, security.Tls is null
            ? "it uses a secret or certificates, and this node has neither"
            : "it has neither the secret nor certificates");
        if (security.Tls is not null)
            await connection.SendAsync(tlsRequired, cancellationToken);
        connection.Shutdown(SocketShutdown.Send);
        // Closing with unread data would reset the connection and discard the response.
        var unread = new byte[1024];
        while (await connection.ReceiveAsync(unread, cancellationToken) > 0)
        {
        }
    }

    private sealed class Listener(SharedListener shared, Channel<Socket> accepted) : IConnectionListener
    {
        private readonly SocketConnectionContextFactory contexts = new(new(), NullLogger.Instance);

        public EndPoint EndPoint => shared.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
            await accepted.Reader.WaitToReadAsync(cancellationToken) && accepted.Reader.TryRead(out var next)
                ? contexts.Create(next)
                : null;

        public async ValueTask UnbindAsync(CancellationToken cancellationToken = default)
        {
            await shared.closing.CancelAsync();
            await shared.pump!.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            accepted.Writer.TryComplete();
        }

        public async ValueTask DisposeAsync()
        {
            await UnbindAsync();
            contexts.Dispose();
        }
    }
}
