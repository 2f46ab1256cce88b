using System.Net;
using System.Net.WebSockets;
using System.Security.Cryptography.X509Certificates;
using Divvy.Client.Hosting;
using Divvy.Client.Tests.EndToEnd;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Client.Tests.Endpoints;

/// <summary>Instances find out how to speak to each other: without TLS Kestrel's ports speak one version of HTTP each, with
/// TLS they negotiate it.</summary>
[Trait("Category", "Slow")]
public sealed class ProtocolTests
{
    [Fact]
    public async Task GrpcBesideHttp1_OtherInstance_FindsTheOwnersPortForHttp2()
    {
        await using var cluster = await ScoreCluster.StartAsync(instances: 0);
        var (http1, http2) = (FreePort.Probe(), FreePort.Probe());
        await using var owner = await StartAsync(cluster, "127.0.0.2", (http1, HttpProtocols.Http1), (http2, HttpProtocols.Http2));
        await using var other = await StartAsync(cluster, "127.0.0.3", (http1, HttpProtocols.Http1), (http2, HttpProtocols.Http2));
        await cluster.SettledAsync([owner, other]);

        (await AddAsync($"http://127.0.0.3:{http2}", owner.FindOwnedKey())).Instance.ShouldBe("127.0.0.2");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(1_000_000)]
    public async Task Http2Only_Move_HandsTheStateOver(int keyLength)
    {
        await using var cluster = await ScoreCluster.StartAsync(instances: 0);
        var port = FreePort.Probe();
        await using var leaving = await StartAsync(cluster, "127.0.0.2", (port, HttpProtocols.Http2));
        await cluster.SettledAsync([leaving]);
        (await AddAsync($"http://127.0.0.2:{port}", "ann")).Total_.ShouldBe(1);
        // Makes the state of the shard large.
        var shard = leaving.GetHost().FindShard(Core.Keys.KeyHash.Of("ann"))!.Value;
        leaving.Services.GetRequiredService<CounterHandler>().Increment(shard, new string('x', keyLength));

        await using var staying = await StartAsync(cluster, "127.0.0.3", (port, HttpProtocols.Http2));
        await Eventually.Until(() => staying.GetHost().HasSession, "a session");
        (await leaving.GetHost().DrainAsync()).ShouldBeTrue();
        (await AddAsync($"http://127.0.0.2:{port}", "ann")).ShouldBe(new Total { Total_ = 2, Instance = "127.0.0.3" });
    }

    [Fact]
    public async Task Tls_OtherInstance_SendsGrpcAndWebSocketsOn()
    {
        using var authority = new TestAuthority();
        using var certificate = authority.Issue("games");
        await using var cluster = await ScoreCluster.StartAsync(instances: 0);
        void Listen(KestrelServerOptions kestrel) =>
            kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(certificate));
        void Configure(ShardHostOptions options) => options.PeerHandler = Trusting(authority);
        await using var owner = await ScoreApplication.StartAsync("owner", cluster.Address, Listen, Configure);
        await using var other = await ScoreApplication.StartAsync("other", cluster.Address, Listen, Configure);
        await cluster.SettledAsync([owner, other]);
        var key = owner.FindOwnedKey();
        var address = other.Urls.Single();

        address.ShouldStartWith("https:");
        (await AddAsync(address, key, Trusting(authority))).Instance.ShouldBe("owner");
        foreach (var version in new[] { HttpVersion.Version11, HttpVersion.Version20 })
        {
            using var socket = new ClientWebSocket();
            socket.Options.HttpVersion = version;
            socket.Options.HttpVersionPolicy = HttpVersionPolicy.RequestVersionExact;
            using var invoker = new HttpMessageInvoker(Trusting(authority));
            await socket.ConnectAsync(
                new Uri($"{address.Replace("https:", "wss:", StringComparison.Ordinal)}/files/{key}/echo"), invoker, default);
            await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, default);
            socket.CloseStatusDescription.ShouldBe("owner");
        }
    }

    private static SocketsHttpHandler Trusting(TestAuthority authority)
    {
        var handler = new SocketsHttpHandler { UseProxy = false, UseCookies = false, AllowAutoRedirect = false };
        handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        handler.SslOptions.CertificateChainPolicy.CustomTrustStore.Add(authority.Certificate);
        return handler;
    }

    private static async Task<Total> AddAsync(string address, string player, HttpMessageHandler? handler = null)
    {
        using var channel = GrpcChannel.ForAddress(address, new GrpcChannelOptions { HttpHandler = handler });
        return await new Scoring.ScoringClient(channel).AddAsync(new Points(), new Metadata { { "x-player", player } });
    }

    private static Task<WebApplication> StartAsync(
        ScoreCluster cluster, string address, params (int Port, HttpProtocols Protocols)[] ports) =>
        ScoreApplication.StartAsync(address, cluster.Address, kestrel =>
        {
            foreach (var (port, protocols) in ports)
                kestrel.Listen(IPAddress.Parse(address), port, listen => listen.Protocols = protocols);
        });
}
