using System.Net;
using Divvy.Client.Framing;
using Divvy.Client.Http;
using Divvy.Client.Peers;
using Divvy.Client.Tunnels;
using Divvy.TestKit;
using Microsoft.AspNetCore.Http;

namespace Divvy.Client.Tests.Tunnels;

public sealed class TunnelTests : IAsyncLifetime
{
    private readonly TaskCompletionSource entered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource left = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TunnelFixture fixture = null!;

    public async Task InitializeAsync() => await (fixture = await TunnelFixture.StartAsync(host => host.AcceptOlderPeers = false)).OpenAsync();

    public async Task DisposeAsync() => await fixture.DisposeAsync();

    [Theory]
    [InlineData("/t/a", TunnelProtocol.MaxBodyBytes, 0, true)]
    [InlineData("/t/a", TunnelProtocol.MaxBodyBytes + 1, 0, false)]
    [InlineData("/t/a", TunnelProtocol.MaxBodyBytes, 20_000, false)]
    [InlineData("/t/a%2Fb", 1, 0, false)]
    [InlineData("/t/.well-known", 1, 0, false)]
    public async Task Request_BySizeAndPath_UsesTheTunnelOrHttp(string path, int bodyBytes, int headerBytes, bool isTunneled)
    {
        fixture.Handler = http => http.Request.Body.CopyToAsync(http.Response.Body);
        var (before, body) = (fixture.PlainRequests, new string('b', bodyBytes));
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Content = new StringContent(body) };
        request.Headers.Add("X-Large", new string('h', headerBytes));

        using var response = await fixture.Sender.SendAsync(request);

        (await response.Content.ReadAsStringAsync(), fixture.PlainRequests == before).ShouldBe((body, isTunneled));
    }

    [Fact]
    public async Task Requests_OneAfterTheOther_ReuseAContextWithoutItsItems()
    {
        HashSet<HttpContext> contexts = [];
        fixture.Handler = http =>
        {
            contexts.Add(http);
            return http.Response.WriteAsync($"{http.Items.TryAdd("seen", true)}");
        };

        for (var count = 0; count < 50; count++)
            (await fixture.Sender.GetStringAsync("/t/")).ShouldBe("True");

        contexts.Count.ShouldBeLessThan(25);
    }

    [Fact]
    public async Task SmallFirstPart_OfAResponseThatGoesOn_ArrivesWithoutItsEnd()
    {
        fixture.Handler = async http =>
        {
            await http.Response.WriteAsync("first\n");
            await left.Task;
        };

        using var reader = new StreamReader(await fixture.Sender.GetStreamAsync("/t/").Within("the headers"));

        (await reader.ReadLineAsync().Within("the first line")).ShouldBe("first");
        left.SetResult();
    }

    [Fact]
    public async Task Response_NotRead_StopsItsWriterAndNoOtherRequest()
    {
        var written = 0;
        fixture.Handler = async http =>
        {
            while (!http.RequestAborted.IsCancellationRequested)
            {
                await http.Response.Body.WriteAsync(new byte[1024]);
                if ((written += 1024) == TunnelProtocol.WindowBytes)
                    entered.SetResult();
            }
            left.SetResult();
        };
        var response = await fixture.Sender.GetAsync("/t/endless", HttpCompletionOption.ResponseHeadersRead);
        await entered.Task.Within("a full window");

        (await fixture.IsTunneledAsync(), written).ShouldBe((true, TunnelProtocol.WindowBytes));
        response.Dispose();
        await left.Task.Within("the abort");
    }

    [Fact]
    public async Task Request_Cancelled_AbortsItsHandler()
    {
        using var given = new CancellationTokenSource();
        var sent = await HoldAsync(given.Token);

        await given.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(sent);
        await left.Task.Within("the abort");
    }

    [Fact]
    public async Task Connection_Breaks_ItsRequestsMayHaveRunAndAnotherIsOpened()
    {
        var sent = await HoldAsync();

        fixture.Network.Break();
        fixture.Network.Restore();

        HttpAttempt.WasNotSent(await Should.ThrowAsync<HttpRequestException>(sent.Within("the failure"))).ShouldBeFalse();
        await left.Task.Within("the abort");
        await fixture.OpenAsync();
    }

    [Theory]
    [InlineData(false, 1_001)]
    [InlineData(true, 101)]
    public async Task Tunnel_Silent_IsNotUsedUntilItAnswersAPing(bool hasRequest, int milliseconds)
    {
        if (hasRequest)
            await HoldAsync();

        fixture.Time.Advance(TimeSpan.FromMilliseconds(milliseconds));

        (await fixture.IsTunneledAsync()).ShouldBeFalse();
        await fixture.OpenAsync();
        fixture.Upgrades.ShouldBe(1);
    }

    [Fact]
    public async Task Tunnel_Unused_IsClosed()
    {
        fixture.Time.Advance(TimeSpan.FromMinutes(2));

        await fixture.OpenAsync();

        fixture.Upgrades.ShouldBe(2);
    }

    [Fact]
    public async Task Instance_Stops_FinishesItsRequestsAndClosesTheTunnel()
    {
        fixture.Handler = async http =>
        {
            entered.SetResult();
            await left.Task;
            await http.Response.WriteAsync("done");
        };
        var sent = fixture.Sender.GetStringAsync("/t/slow");
        await entered.Task.Within("the request");

        await fixture.Instance.Hosting.Host.DisposeAsync();
        await Eventually.Until(async () => !await fixture.IsTunneledAsync(), "the goodbye");
        left.SetResult();

        (await sent.Within("the response")).ShouldBe("done");
    }

    [Fact]
    public async Task Instance_WithoutTunnels_IsAskedOnlyNowAndThen()
    {
        await using var plain = await TunnelFixture.StartAsync(host => host.MultiplexForwarding = false);

        for (var request = 0; request < 50; request++)
            (await plain.IsTunneledAsync()).ShouldBeFalse();

        plain.Upgrades.ShouldBeLessThanOrEqualTo(1);
    }

    [Fact]
    public async Task Requests_WithoutACredential_OpenNoTunnelAndGainNothingInOne()
    {
        using var refused = await UpgradeAsync(hasCredential: false);
        using var inner = await fixture.Sender.GetAsync($"{TunnelProtocol.Prefix}/orders");

        (refused.StatusCode, inner.StatusCode).ShouldBe((HttpStatusCode.Unauthorized, HttpStatusCode.Unauthorized));
    }

    [Fact]
    public async Task Upgrade_WithoutACredential_IsRejectedAlsoWhileOlderPeersAreAccepted()
    {
        await fixture.DisposeAsync();
        fixture = await TunnelFixture.StartAsync();
        fixture.Instance.Hosting.Host.Verifier.Apply(null);

        using var refused = await UpgradeAsync(hasCredential: false);

        refused.StatusCode.ShouldBe(HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task Frames_Damaged_EndAtMostTheirOwnTunnel()
    {
        for (var seed = 0; seed < 150; seed++)
        {
            using var response = await UpgradeAsync(hasCredential: true);
            var (stream, dice) = (await response.Content.ReadAsStreamAsync(), new Random(seed));
            var frame = RequestFrame();
            for (var flips = dice.Next(1, 4); flips > 0; flips--)
                frame[dice.Next(4, frame.Length)] = (byte)dice.Next(256);
            await stream.WriteAsync((byte[])[.. frame, 0, 0, 0, 0]);
            await Record.ExceptionAsync(() => stream.CopyToAsync(Stream.Null)).Within($"the end of tunnel {seed}");
        }

        (await fixture.IsTunneledAsync()).ShouldBeTrue();
    }

    private static byte[] RequestFrame()
    {
        using var head = Scratch.Rent();
        head.Advance(Frame.HeadBytes);
        head.WriteText("POST");
        head.WriteText("/t/a?b");
        head.WriteHeader("Host", "a");
        head.WriteHeader("Content-Length", "0");
        head.EndHeaders();
        var frame = head.Written.ToArray();
        Frame.WriteHead(frame, FrameKind.Request, 1, frame.Length - Frame.HeadBytes);
        return frame;
    }

    private async Task<HttpResponseMessage> UpgradeAsync(bool hasCredential)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{TunnelProtocol.Prefix}/orders")
        {
            Headers = { { "Connection", "Upgrade" }, { "Upgrade", TunnelProtocol.Name } },
        };
        if (hasCredential)
            fixture.Instance.Hosting.Host.Verifier.Credential.AddTo(request, PeerPurpose.Connect);
        return await fixture.Instance.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    /// <summary>Starts a request whose handler runs until it is aborted.</summary>
    private async Task<Task> HoldAsync(CancellationToken cancellationToken = default)
    {
        fixture.Handler = http =>
        {
            http.RequestAborted.Register(() => left.TrySetResult());
            entered.SetResult();
            return left.Task;
        };
        var sent = fixture.Sender.PostAsync("/t/held", null, cancellationToken);
        await entered.Task.Within("the request");
        return sent;
    }
}
