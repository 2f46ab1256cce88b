using Divvy.Rpc.Endpoints;
using Divvy.Rpc.Server;
using Divvy.Rpc.Tls;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Divvy.Rpc.Listening;

/// <summary>Ports that serve gRPC and HTTP/1.1 together.</summary>
public static class RpcWebHostBuilderExtensions
{
    /// <summary>Serves HTTP/2 and HTTP/1.1 on one port: with a certificate by ALPN, in cleartext by the first bytes of
    /// each connection. Port 0 picks a free port; the server's addresses name it once the server has started. A port in
    /// use fails the start with an <see cref="IOException"/> that names the address. May be called for several
    /// ports.</summary>
    public static IWebHostBuilder ListenDual(
        this IWebHostBuilder builder, IPEndPoint endPoint, RpcListenOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(endPoint);
        options ??= new();
        if (options.ClientAuthorities is not null && options.ServerCertificate is null)
            throw new ArgumentException("client certificates need a server certificate", nameof(options));
        builder.ConfigureServices(static services =>
        {
            services.TryAddEnumerable(ServiceDescriptor.Singleton<IConnectionListenerFactory, DualListenerFactory>());
            ServiceBinder.AddTo(services);
            RpcServer.Decorate(services);
        });
        return builder.ConfigureKestrel(kestrel =>
        {
            ApplyLimits(kestrel, options);
            if (options is { ServerCertificate: null, Certificates: null })
                ListenCleartext(kestrel, endPoint);
            else
                ListenTls(kestrel, endPoint, options);
        });
    }

    /// <summary>Serves any port with certificates that follow their files; with null, in clear.</summary>
    public static void UseTls(this ListenOptions port, ReloadedFiles<TlsMaterial>? files)
    {
        if (files is not null)
            port.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = _ => new(files.Current.ForServer()) });
    }

    private static void ApplyLimits(KestrelServerOptions kestrel, RpcListenOptions options)
    {
        kestrel.AddServerHeader = false;
        var others = kestrel.RequestHeaderEncodingSelector;
        kestrel.RequestHeaderEncodingSelector =
            name => name == AuthorityEncoding.Header ? AuthorityEncoding.Instance : others(name);
        var limits = kestrel.Limits;
        limits.Http2.MaxStreamsPerConnection = options.MaxStreamsPerConnection;
        limits.Http2.KeepAlivePingDelay = options.KeepAlivePingDelay;
        limits.Http2.KeepAlivePingTimeout = options.KeepAlivePingTimeout;
        // A watcher may take its time: flow control bounds what it costs, and pings find out when it is dead.
        limits.MinResponseDataRate = null;
    }

    private static void ListenCleartext(KestrelServerOptions kestrel, IPEndPoint endPoint)
    {
        var socket = new DualSocket(endPoint);
        foreach (var protocol in new[] { HttpProtocols.Http1, HttpProtocols.Http2 })
        {
            kestrel.Listen(new DualEndPoint(socket, protocol), listen =>
            {
                listen.Protocols = protocol;
                listen.Use(OrderlyConnection.Around);
            });
        }
    }

    private static void ListenTls(KestrelServerOptions kestrel, IPEndPoint endPoint, RpcListenOptions options) =>
        kestrel.Listen(endPoint, listen =>
        {
            listen.Protocols = HttpProtocols.Http1AndHttp2;
            listen.Use(OrderlyConnection.Around);
            listen.UseTls(options.Certificates ?? new([], () => new TlsMaterial(
                Certificates.ContextOf(options.ServerCertificate), options.ClientAuthorities)));
        });
}
