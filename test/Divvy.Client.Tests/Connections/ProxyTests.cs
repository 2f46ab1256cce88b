using System.Net;
using System.Net.WebSockets;
using System.Text;
using Divvy.Client.AspNetCore.PeerRoutes;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Connections;
using Divvy.Client.Calls.Server;
using Divvy.Client.Calls.Wire;
using Divvy.Client.Connections;
using Divvy.Client.Hosting;
using Divvy.Client.Routing;
using Divvy.Client.Tests.Calls;
using Divvy.Client.Tests.Hosting;
using Divvy.Rpc.Sharding;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Divvy.Client.Tests.Connections;

/// <summary>Calls through a stand-in for a proxy. bench/platform has the same with nginx and HAProxy.</summary>
public sealed class ProxyTests : IAsyncLifetime
{
    private readonly HostFixture owner = new();
    private readonly ShardCallOptions options = new();
    private readonly CollectedLog log = new();
    private readonly List<string> upgrades = [];
    private WebApplication app = null!;

    private string Address => app.Urls.Single();

    public async Task InitializeAsync()
    {
        var session = await owner.StartAsync(100, 600_000, Servers.Wire.Role("s1", 5, RoleKind.RoleActive));
        await session.ReadAckAsync(Acknowledgement.Active);
        var handler = new FunctionCallHandler<AddAgain, long>((_, add, _) => new(add.Amount));
        var calls = new CallEndpoint(owner.Host, options, [new CallMethod<AddAgain, long>(handler)], NullLogger.Instance);
        app = TestApplication.CreateBuilder().Build();
        app.Run(context => new PeerMiddleware(_ => Task.CompletedTask, owner.Host, [calls]).InvokeAsync(context));
        await app.StartAsync();
    }

    public async Task DisposeAsync()
    {
        await app.DisposeAsync();
        await owner.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Calls_ThroughAProxyThatPassesOnlyWebSockets_WorkAndThatIsLoggedOnce(bool rejects)
    {
        using var pool = Through(upgrade => upgrade == "websocket" ? Proxy.Pass : rejects ? Proxy.Reject : Proxy.Strip);
        foreach (var padding in new[] { 0, 200_000 })
        {
            var connection = await pool.ConnectAsync(Address, default);
            var head = new CallHead { Shard = "s1"u8, Method = "add-again"u8, LeftMs = 1_000 };
            var call = new RelayedCall { DueMs = long.MaxValue };
            var request = Encoding.UTF8.GetBytes($$"""{"amount":{{new string(' ', padding)}}7}""");

            (await connection.SendAsync(call, head, request, default).AsTask().Within("the response")).ShouldBe(CallStatus.Ok);

            Encoding.UTF8.GetString(call.Body).ShouldBe("7");
            connection.Retire();
        }
        upgrades.ShouldBe(["divvy-call", "websocket", "divvy-call", "websocket"]);
        log.Entries.ShouldHaveSingleItem().ShouldMatch("^Information: .* so Divvy uses a WebSocket");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Fallbacks_OfAnApplicationsHostAndRouter_AreLoggedOnceForEachProtocol(bool addsRouter)
    {
        var services = new ServiceCollection()
            .AddLogging(logging => logging.AddProvider(log))
            .AddSingleton<IConfiguration>(new ConfigurationBuilder().AddCommandLine(["Divvy:Servers=127.0.0.1:1"]).Build())
            .AddShardHost<RecordingHandler>("orders");
        if (addsRouter)
            services.AddShardRouter("orders");
        await using var provider = services.BuildServiceProvider();
        var host = provider.GetRequiredService<ShardHost>();
        var router = provider.GetRequiredKeyedService<HostRouting>("orders").Router;

        host.Proxies.FellBack("http://a", "divvy-call", 403);
        router.Proxies.FellBack("http://b", "divvy-call", 403);
        router.Proxies.FellBack("http://a", "divvy-request", 403);
        host.Proxies.FellBack("http://b", "divvy-request", 403);

        log.Lines.Count(line => line.Contains("upgrade to divvy-call")).ShouldBe(1);
        log.Lines.Count(line => line.Contains("upgrade to divvy-request")).ShouldBe(1);
        log.Lines.ShouldNotContain(line => line.Contains("http://b"));
    }

    [Theory]
    [InlineData(true, "it returned 403")]
    [InlineData(false, "a proxy must pass on the Upgrade header")]
    public async Task Connect_ThroughAProxyThatPassesNoUpgrade_FailsAndWarnsOnce(bool rejects, string reason)
    {
        using var pool = Through(_ => rejects ? Proxy.Reject : Proxy.Strip);

        for (var attempt = 0; attempt < 2; attempt++)
            (await Should.ThrowAsync<HttpRequestException>(pool.ConnectAsync(Address, default))).Message.ShouldContain(reason);

        log.Entries.ShouldHaveSingleItem().ShouldMatch("^Warning: .* allow WebSockets");
    }

    [Fact]
    public async Task Connect_RejectedByTheInstanceItself_IsNotBlamedOnAProxy()
    {
        options.AcceptConnection = _ => new(false);
        using var pool = Through(_ => Proxy.Pass);

        await Should.ThrowAsync<HttpRequestException>(pool.ConnectAsync(Address, default));

        upgrades.ShouldBe(["divvy-call"]);
        log.Entries.ShouldBeEmpty();
    }

    /// <summary>A web page can open a WebSocket to any site, with its visitor's cookies, but cannot set headers.</summary>
    [Fact]
    public async Task WebSocket_OfAnotherClient_IsAcceptedOnlyWithDivvysHeader()
    {
        var url = new Uri($"{Address.Replace("http", "ws")}{CallPath.For("orders")}");
        using var browser = new ClientWebSocket();
        using var peer = new ClientWebSocket();
        peer.Options.SetRequestHeader(UpgradeProtocol.InnerHeader, CallPath.Protocol);

        (await Should.ThrowAsync<WebSocketException>(browser.ConnectAsync(url, default))).Message.ShouldContain("426");
        await peer.ConnectAsync(url, default);
    }

    private CallConnectionPool Through(Func<string, Proxy> policy)
    {
        var config = options.ForConnections() with { HttpHandler = new ProxyHandler(upgrades, policy) };
        return new CallConnectionPool("orders", config, new ManualTimeProvider(), new ProxyLog(log));
    }

    private enum Proxy
    {
        Pass,
        Reject,
        Strip,
    }

    private sealed class ProxyHandler(List<string> upgrades, Func<string, Proxy> policy) : DelegatingHandler(new SocketsHttpHandler())
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            upgrades.Add(request.Headers.Upgrade.Single().Name);
            var action = policy(upgrades[^1]);
            if (action == Proxy.Strip)
            {
                request.Headers.Upgrade.Clear();
                request.Headers.Connection.Clear();
            }
            return action == Proxy.Reject
                ? Task.FromResult(new HttpResponseMessage(HttpStatusCode.Forbidden))
                : base.SendAsync(request, cancellationToken);
        }
    }
}
