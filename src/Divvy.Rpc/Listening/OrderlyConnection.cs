using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace Divvy.Rpc.Listening;

/// <summary>A connection that answers its client's FIN with a FIN. Kestrel resets one that still has calls, which
/// proxies count as a failure of the server; its switch against that holds for every port of the process.</summary>
internal sealed class OrderlyConnection(ConnectionContext inner) : ConnectionContext
{
    public override string ConnectionId { get => inner.ConnectionId; set => inner.ConnectionId = value; }

    public override IFeatureCollection Features => inner.Features;

    public override IDictionary<object, object?> Items { get => inner.Items; set => inner.Items = value; }

    public override IDuplexPipe Transport { get => inner.Transport; set => inner.Transport = value; }

    public override EndPoint? LocalEndPoint => inner.LocalEndPoint;

    public override EndPoint? RemoteEndPoint => inner.RemoteEndPoint;

    public override CancellationToken ConnectionClosed => inner.ConnectionClosed;

    public static ConnectionDelegate Around(ConnectionDelegate next) =>
        connection => next(new OrderlyConnection(connection));

    public override void Abort(ConnectionAbortedException abortReason)
    {
        try
        {
            // Readable with nothing to read: the client has ended its side. Once both have, nothing is left to reset.
            if (Features.Get<IConnectionSocketFeature>()?.Socket is { } socket
                && socket.Poll(0, SelectMode.SelectRead) && socket.Available == 0)
                socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception gone) when (gone is SocketException or ObjectDisposedException)
        {
            // It is closed already.
        }

        inner.Abort(abortReason);
    }
}
