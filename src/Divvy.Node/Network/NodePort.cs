using System.Net;
using System.Net.Sockets;
using Divvy.Server;
using Divvy.Store.Peers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Divvy.Node.Network;

/// <summary>The port of a node, apart from the application's server and its settings.</summary>
internal sealed class NodePort : IAsyncDisposable
{
    /// <summary>Marks a connection whose caller has not yet shown the key of its secret.</summary>
    private const string AwaitedKey = "Divvy.AwaitedKey";

    private readonly Socket socket;
    private WebApplication? server;

    private NodePort(Socket socket) => this.socket = socket;

    public int Number => ((IPEndPoint)socket.LocalEndPoint!).Port;

    public IPAddress Address => ((IPEndPoint)socket.LocalEndPoint!).Address;

    /// <summary>Takes the first port that is free of <paramref name="count"/> in a row.</summary>
    /// <exception cref="ShardServerException">None is, or the host is not this machine.</exception>
    public static NodePort Take(string host, int first, int count)
    {
        for (var port = first; ; port++)
        {
            Socket? socket = null;
            try
            {
                var address = IPAddress.TryParse(host, out var literal)
                    ? literal
                    : Dns.GetHostAddresses(host).OrderBy(one => one.AddressFamily).First();
                socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
                if (address.Equals(IPAddress.IPv6Any))
                    socket.DualMode = true;
                socket.Bind(new IPEndPoint(address, port));
                socket.Listen();
                return new NodePort(socket);
            }
            catch (SocketException failure)
            {
                socket?.Dispose();
                var isTaken = failure.SocketErrorCode == SocketError.AddressAlreadyInUse;
                if (isTaken && port < Math.Min(first + count - 1, IPEndPoint.MaxPort))
                    continue;
                throw new ShardServerException(
                    isTaken ? ServerProblem.InUse : ServerProblem.Setting,
                    $"the node cannot listen on {host}:{port}: {failure.Message}. "
                    + (isTaken ? "Choose another port." : "If that is not this machine's own address, set Listen."),
                    failure,
                    "Address");
            }
        }
    }

    /// <summary>Takes a port of loopback, or any free one if it is in use.</summary>
    public static NodePort TakeOrAny(int port)
    {
        try
        {
            return Take("127.0.0.1", port <= IPEndPoint.MaxPort ? port : 0, 1);
        }
        catch (ShardServerException)
        {
            return Take("127.0.0.1", 0, 1);
        }
    }

    public Task ServeAsync(
        PeerDoor door, NodeSecurity security, RequestDelegate answer, CancellationToken cancellationToken)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        var listener = new SharedListener(socket, door, security);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            // A session's stream is mostly idle. Pings find the connections of memberless nodes that are gone.
            kestrel.Limits.MinResponseDataRate = null;
            kestrel.Limits.Http2.KeepAlivePingDelay = TimeSpan.FromSeconds(10);
            kestrel.Listen(listener.EndPoint, port => port.Protocols = HttpProtocols.Http1);
            kestrel.Listen(listener.Http2EndPoint, port => port.Protocols = HttpProtocols.Http2);
            if (security.Tls is null)
                return;
            kestrel.Listen(listener.TlsEndPoint, port => UseTls(port, security));
        });
        builder.Services.RemoveAll<IConnectionListenerFactory>()
            .AddSingleton<IConnectionListenerFactory>(listener)
            .AddSingleton<IHostLifetime, NoSignals>();
        server = builder.Build();
        server.Run(answer);
        return server.StartAsync(cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        if (server is not null)
            await server.DisposeAsync();
        socket.Dispose();
    }

    /// <summary>Gives back a port that never served.</summary>
    public void Release() => socket.Dispose();

    private static void UseTls(ListenOptions port, NodeSecurity security)
    {
        // A caller that distrusts this port's key ends the handshake before it shows its own.
        port.Use(next => async connection =>
        {
            await next(connection);
            if (connection.Items.ContainsKey(AwaitedKey))
                security.ReportInbound(connection.RemoteEndPoint, NodeSecurity.EndedHandshake);
        });
        port.UseHttps(new TlsHandshakeCallbackOptions
        {
            OnConnection = context =>
            {
                var connection = context.Connection;
                if (security.Tls!.Current.PinnedKeys is not null)
                    connection.Items[AwaitedKey] = null;
                return new(security.ForServer(connection.RemoteEndPoint, () => connection.Items.Remove(AwaitedKey)));
            },
        });
    }
}
