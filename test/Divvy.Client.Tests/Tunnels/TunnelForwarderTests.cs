using Divvy.Client.Tunnels.Sending;
using Divvy.Client.Tunnels.Serving;
using Divvy.TestKit;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Divvy.Client.Tests.Tunnels;

/// <summary>A forwarded request meets a fault. The result is the same with and without a tunnel.</summary>
public sealed class TunnelForwarderTests
{
    [Fact]
    public async Task HandOff_OpensNoTunnel_ButUsesAnOpenOne()
    {
        await using var fixture = await TunnelFixture.StartAsync();
        fixture.IsHandOff = true;
        var client = await fixture.StartForwarderAsync(usesTunnels: true);
        fixture.Handler = http => http.Response.WriteAsync(http.Features is TunneledRequest ? "tunnel" : "HTTP");
        (await client.GetStringAsync("/t/")).ShouldBe("HTTP");

        fixture.IsHandOff = false;
        (await client.GetStringAsync("/t/")).ShouldBe("tunnel");

        fixture.IsHandOff = true;
        (await client.GetStringAsync("/t/")).ShouldBe("tunnel");
    }

    [Theory]
    [InlineData(true, "silence", "Unanswered False")]
    [InlineData(false, "silence", "Unanswered False")]
    [InlineData(true, "network", "Broken False")]
    [InlineData(false, "network", "Broken False")]
    [InlineData(true, "caller", null)]
    [InlineData(false, "caller", null)]
    public async Task Post_BeforeItsResponse_IsAbortedAtTheOwnerAndNotRetried(bool usesTunnels, string fault, string? outcome)
    {
        await using var fixture = await TunnelFixture.StartAsync();
        var (client, arrived) = (await fixture.StartForwarderAsync(usesTunnels), new TaskCompletionSource<CancellationToken>());
        fixture.Handler = async http =>
        {
            await http.Request.Body.CopyToAsync(Stream.Null);
            arrived.SetResult(http.RequestAborted);
            await Task.Delay(Timeout.Infinite, http.RequestAborted);
        };
        var sent = client.PostAsync("/t/", new StringContent("body"));
        var aborted = await arrived.Task.Within("the request");

        if (fault == "network")
            fixture.Network.Break();
        else if (fault == "caller")
            client.CancelPendingRequests();

        await Eventually.Until(IsAborted, "the abort");
        if (outcome is not null)
            (await (await sent.Within("the response")).Content.ReadAsStringAsync()).ShouldBe(outcome);

        bool IsAborted()
        {
            if (fault == "silence")
                fixture.Instance.Hosting.Time.Advance(TimeSpan.FromSeconds(1));
            return aborted.IsCancellationRequested;
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Stream_ThatBreaks_SendsItsHeadersAheadAndDoesNotLookComplete(bool usesTunnels)
    {
        await using var fixture = await TunnelFixture.StartAsync();
        var client = await fixture.StartForwarderAsync(usesTunnels);
        fixture.Handler = async http =>
        {
            await http.Response.Body.FlushAsync();
            await Task.Delay(Timeout.Infinite, http.RequestAborted);
        };
        using var response = await client.GetAsync("/t/", HttpCompletionOption.ResponseHeadersRead).Within("the headers");

        fixture.Network.Break();

        await Should.ThrowAsync<HttpRequestException>(() => response.Content.ReadAsStringAsync().Within("the end"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Body_AboveTheServersLimit_Gets413(bool usesTunnels)
    {
        await using var fixture = await TunnelFixture.StartAsync();
        var client = await fixture.StartForwarderAsync(
            usesTunnels, http => http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = 2);

        ((int)(await client.PostAsync("/t/", new StringContent("body"))).StatusCode).ShouldBe(413);
    }

    [Fact]
    public async Task Request_AfterAPause_WaitsForThePing()
    {
        await using var fixture = await TunnelFixture.StartAsync();
        var client = await fixture.StartForwarderAsync(usesTunnels: true);

        fixture.Instance.Hosting.Time.Advance(TimeSpan.FromSeconds(2));

        (await client.GetStringAsync("/t/")).ShouldBe("True");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Wait_ForASilentInstance_EndsAfterHalfASecond(bool wasOpen)
    {
        await using var fixture = await TunnelFixture.StartAsync();
        var (host, authority) = (fixture.Instance.Hosting.Host, fixture.Sender.BaseAddress!.GetLeftPart(UriPartial.Authority));
        var pool = new TunnelPool(host.Peers, "orders", () => host.Verifier.Credential, fixture.Time, null, default);
        if (wasOpen)
            (pool.Find(authority) ?? await pool.WaitAsync(authority)).ShouldNotBeNull();
        fixture.Network.Freeze();
        fixture.Time.Advance(TimeSpan.FromSeconds(2));
        pool.Find(authority).ShouldBeNull();
        var waiting = pool.WaitAsync(authority);

        fixture.Time.Advance(TimeSpan.FromSeconds(0.5));

        (await waiting.Within("the end of the wait")).ShouldBeNull();
        pool.WaitAsync(authority).IsCompleted.ShouldBeTrue();
    }

    [Theory]
    [InlineData(16_384, 1, 100_000, true)]
    [InlineData(16_385, 1, 100_000, false)]
    [InlineData(16_384, 20_000, 100_000, false)]
    [InlineData(16_384, 20_000, 100, false)]
    public async Task Body_AtTheLimitsOfAFrame_ArrivesWhole(int bytes, int headerBytes, int repeatedBytes, bool isTunneled)
    {
        await using var fixture = await TunnelFixture.StartAsync(options => options.MaxRepeatedBytes = repeatedBytes);
        var (client, body) = (await fixture.StartForwarderAsync(usesTunnels: true), new string('b', bytes));
        fixture.Handler = async http => await http.Response.WriteAsync(
            $"{http.Features is TunneledRequest} {await new StreamReader(http.Request.Body).ReadToEndAsync() == body}");
        client.DefaultRequestHeaders.Add("X-Large", new string('h', headerBytes));

        (await (await client.PostAsync("/t/", new StringContent(body))).Content.ReadAsStringAsync()).ShouldBe($"{isTunneled} True");
    }
}
