using Divvy.Client.AspNetCore.Forwarding;
using Divvy.Client.Hosting;
using Divvy.Client.Requests;
using Divvy.Client.Routing;
using Divvy.Client.Tests.Endpoints;
using Divvy.Client.Tunnels.Sending;
using Divvy.Client.Tunnels.Serving;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Divvy.Client.Tests.Tunnels;

/// <summary>An instance on Kestrel, and a sender with a tunnel to it. Both run on virtual time.</summary>
internal sealed class TunnelFixture : DisposableGroup
{
    private int plainRequests;

    public EndpointFixture Instance { get; private set; } = null!;

    public ManualTimeProvider Time { get; } = new();

    public TcpTunnel Network { get; private set; } = null!;

    public HttpClient Sender { get; private set; } = null!;

    /// <summary>The requests of <see cref="Sender"/> that have used HTTP, without those that open a tunnel.</summary>
    public int PlainRequests => plainRequests;

    public int Upgrades { get; private set; }

    /// <summary>Whether forwarders send requests as a former owner does during a handoff.</summary>
    public bool IsHandOff { get; set; }

    /// <summary>Handles all paths below <c>/t</c>.</summary>
    public RequestDelegate Handler { get; set; } = _ => Task.CompletedTask;

    public static async Task<TunnelFixture> StartAsync(Action<ShardHostOptions>? configure = null)
    {
        var fixture = new TunnelFixture();
        fixture.Instance = fixture.Own(await EndpointFixture.StartAsync(
            configure: configure, use: app => app.Map("/t/{**rest}", (RequestDelegate)(http => fixture.Handler(http)))));
        fixture.Network = fixture.Own(new TcpTunnel(fixture.Instance.Client.BaseAddress!.Port));
        var http = fixture.Own(new HttpMessageInvoker(new Counter(fixture)));
        var handler = new TunnelHandler(http, new(http, "orders", () => fixture.Instance.Hosting.Host.Verifier.Credential, fixture.Time, null, default));
        fixture.Sender = fixture.Own(new HttpClient(handler) { BaseAddress = new($"http://127.0.0.1:{fixture.Network.Port}") });
        return fixture;
    }

    /// <summary>Starts a server that forwards all requests to the instance, and returns its client. A failed attempt gets
    /// status 599, with its outcome and whether it may be retried.</summary>
    public async Task<HttpClient> StartForwarderAsync(bool usesTunnels, Action<HttpContext>? middleware = null)
    {
        var forwarder = new RequestForwarder(Instance.Hosting.Host, usesTunnels);
        var target = new ForwardTarget($"{Sender.BaseAddress}", new("s1"), default, default, IsHandOff: false);
        var app = Own(TestApplication.CreateBuilder().Build());
        app.Run(async http =>
        {
            RequestArrival.Of(http);
            middleware?.Invoke(http);
            var result = await forwarder.SendAsync(
                http, target with { IsHandOff = IsHandOff }, TimeSpan.FromSeconds(1), response => (int)response.StatusCode != 421);
            if (result.Outcome != AttemptOutcome.Completed)
                await Results.Text($"{result.Outcome} {result.MayRetry}", statusCode: 599).ExecuteAsync(http);
        });
        await app.StartAsync();
        var client = Own(new HttpClient(new SocketsHttpHandler { UseCookies = false }) { BaseAddress = new(app.Urls.Single()) });
        client.DefaultRequestHeaders.Host = "localhost";
        Handler = http => http.Response.WriteAsync($"{http.Features is TunneledRequest}");
        (await client.GetStringAsync("/t/")).ShouldBe($"{usesTunnels && !IsHandOff}");
        return client;
    }

    public Task OpenAsync() => Eventually.Until(IsTunneledAsync, "an open tunnel");

    public async Task<bool> IsTunneledAsync()
    {
        var before = plainRequests;
        using var response = await Sender.GetAsync("/none");
        return plainRequests == before;
    }

    private sealed class Counter(TunnelFixture fixture) : DelegatingHandler(new SocketsHttpHandler { UseCookies = false })
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.Headers.Upgrade.Count > 0)
                fixture.Upgrades++;
            else
                Interlocked.Increment(ref fixture.plainRequests);
            return base.SendAsync(request, cancellationToken);
        }
    }
}
