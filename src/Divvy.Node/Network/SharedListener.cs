using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Divvy.Rpc.Sockets;
using Divvy.Rpc.Threading;
using Divvy.Store.Peers;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;

namespace Divvy.Node.Network;

/// <summary>One listening socket for Raft and HTTP. It peeks at a connection's first bytes, and gives the socket itself
/// to the store or to Kestrel, so that nothing stands between members afterwards. It does that on dedicated threads,
/// so members can connect while the thread pool is starved.</summary>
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
    private readonly Channel<Socket> https = Channel.CreateBounded<Socket>(MaxWaiting);
    private readonly SemaphoreSlim undecided = new(MaxWaiting);
    private readonly CancellationTokenSource closing = new();
    private Task? pump;

    public IPEndPoint EndPoint { get; } = (IPEndPoint)socket.LocalEndPoint!;

    /// <summary>The same address as another object. Without TLS, a Kestrel endpoint speaks only one protocol, so
    /// connections that begin with the HTTP/2 preface go to a second endpoint.</summary>
    public IPEndPoint Http2EndPoint => field ??= new(EndPoint.Address, EndPoint.Port);

    /// <summary>The same address again, for connections that begin with a TLS handshake.</summary>
    public IPEndPoint TlsEndPoint => field ??= new(EndPoint.Address, EndPoint.Port);

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        pump ??= DedicatedThread.Run("divvy node port", Pump);
        if (ReferenceEquals(endpoint, TlsEndPoint))
            return new(new Listener(this, https));
        return new(new Listener(this, ReferenceEquals(endpoint, Http2EndPoint) ? http2 : http));
    }

    /// <summary>Only closing the socket ends the wait for the next connection.</summary>
    private async Task CloseAsync()
    {
        await closing.CancelAsync();
        socket.Dispose();
    }

    private void Pump()
    {
        while (true)
        {
            undecided.Wait(closing.Token);
            try
            {
                var connection = socket.Accept();
                _ = DedicatedThread.Run("divvy node peek", () => Route(connection));
            }
            catch (SocketException)
            {
                // The other side went away in between, or descriptors ran out: neither is for ever.
                undecided.Release();
                closing.Token.WaitHandle.WaitOne(pause);
            }
        }
    }

    private void Route(Socket connection)
    {
        try
        {
            connection.NoDelay = true;
            var first = Peek(connection);
            if (first is null)
                connection.Dispose();
            else if (PeerDoor.IsPeer(first))
                door.Accept(connection);
            else if (QueueOf(first) is not { } queue)
                Reject(connection);
            else if (!queue.Writer.TryWrite(connection))
                connection.Dispose();
        }
        catch (Exception failure) when (failure is SocketException or IOException or TimeoutException)
        {
            connection.Dispose();
        }
        finally
        {
            undecided.Release();
        }
    }

    /// <summary>Chooses the endpoint for a connection's first bytes. Null: the port rejects its kind.</summary>
    private Channel<Socket>? QueueOf(ReadOnlySpan<byte> first)
    {
        if (first[0] == TlsHandshake)
            return security.Tls is null ? null : https;
        if (!security.AcceptsPlaintext)
            return null;
        return first.SequenceEqual("PRI "u8) ? http2 : http;
    }

    /// <summary>Null: the connection was closed, or its first bytes did not come in time.</summary>
    private byte[]? Peek(Socket connection)
    {
        var first = new byte[PeerDoor.FirstBytes];
        var began = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(began) < firstBytesWithin && !closing.IsCancellationRequested)
        {
            if (!connection.Poll(5 * pause, SelectMode.SelectRead))
                continue;
            var count = connection.Receive(first, SocketFlags.Peek);
            if (count is 0 or PeerDoor.FirstBytes)
                return count == 0 ? null : first;
            closing.Token.WaitHandle.WaitOne(pause);
        }
        return null;
    }

    /// <summary>Only one side uses TLS. Kestrel would close the connection without telling either side why.</summary>
    private void Reject(Socket connection)
    {
        using var stream = new BlockingSocketStream(connection);
        stream.Limit(firstBytesWithin);
        security.ReportInbound(connection.RemoteEndPoint, security.Tls is null
            ? "it uses a secret or certificates, and this node has neither"
            : "it has neither the secret nor certificates");
        if (security.Tls is not null)
            stream.Write(tlsRequired);
        connection.Shutdown(SocketShutdown.Send);
        // Closing with unread data would reset the connection and discard the response.
        var unread = new byte[1024];
        while (stream.Read(unread) > 0)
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
            await shared.CloseAsync();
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
