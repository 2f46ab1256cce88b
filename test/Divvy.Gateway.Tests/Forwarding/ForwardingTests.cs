using System.Net.WebSockets;
using Divvy.Gateway.Tests.Cluster;
using Microsoft.AspNetCore.Http;

namespace Divvy.Gateway.Tests.Forwarding;

/// <summary>Every path through the gateway forwards the same request and returns the same response.</summary>
public sealed class ForwardingTests(ScriptedCluster cluster) : IClassFixture<ScriptedCluster>
{
    public static TheoryData<GatewayPath> Paths => [.. Enum.GetValues<GatewayPath>()];

    [Theory]
    [MemberData(nameof(Paths))]
    public async Task Target_IsForwardedByteForByte(GatewayPath path)
    {
        string[] targets =
        [
            @"/tenant/CORP\ann", @"/tenant/..\..\admin", "/tenant/a/%2e%2e/b", "/tenant/a/../b", "/tenant//a//",
            "/tenant/%7e", "/tenant/~", "/tenant/%2f%2F", "/tenant/%zz", "/tenant/a?%7e=\\&b={\"c\"}|^", "/tenant/a?",
        ];
        foreach (var method in path == GatewayPath.Yarp ? ["GET", "DELETE"] : new[] { "GET" })
        {
            var script = cluster.Add("200", path);
            foreach (var target in targets)
                (await script.GetAsync(target: target, method: method)).Status.ShouldBe(200, target);
            script.Seen.Select(request => request.Target).ShouldBe(targets);
        }
    }

    [Theory]
    [MemberData(nameof(Paths))]
    public async Task Target_InAbsoluteForm_ReachesTheOwnerAsItWasRouted(GatewayPath path)
    {
        var script = cluster.Add("200", path);
        (await script.GetAsync(target: "http://a/tenant/a%2541?%7e=1")).Status.ShouldBe(200);
        script.Seen.ShouldHaveSingleItem().Target.ShouldBe("/tenant/a%2541?%7e=1");
    }

    [Theory]
    [InlineData("http://a/tenant/..%2F../admin", "/tenant/..%2F../admin")]
    [InlineData("http://a/tenant/a%2Fb", "/tenant/a%2Fb")]
    [InlineData("http://a/tenant/a/%2e%2e/./calls", "/tenant/calls")]
    public async Task Target_InAbsoluteFormWithEscapedSeparators_KeepsItsSegments(string target, string forwarded)
    {
        var script = cluster.Add("200", GatewayPath.Yarp);
        (await script.GetAsync(target: target)).Status.ShouldBe(200);
        script.Seen.ShouldHaveSingleItem().Target.ShouldBe(forwarded);
    }

    [Theory]
    [MemberData(nameof(Paths))]
    public async Task RequestHeaders_ReachTheOwner_ExceptThoseOfTheConnection(GatewayPath path)
    {
        var script = cluster.Add("200", path);
        await script.GetAsync(
            "Connection: X-Hop, x-other|X-Hop: 1|X-Other: 1|Keep-Alive: 5|Proxy-Authorization: a|HTTP2-Settings: a"
                + "|Divvy-Within: a|X-A: é|X-Empty:|Upgrade-Insecure-Requests: 1|X-Forwarded-For: 10.0.0.1");
        var seen = script.Seen.ShouldHaveSingleItem().Headers;
        string[] removed =
            ["Connection", "X-Hop", "X-Other", "Keep-Alive", "Proxy-Authorization", "HTTP2-Settings", "Divvy-Within"];
        removed.Where(seen.ContainsKey).ShouldBeEmpty();
        (seen["Host"], seen["X-A"], seen["X-Empty"]).ShouldBe(("a", "é", ""));
        seen["Upgrade-Insecure-Requests"].ShouldBe("1");
        seen["X-Forwarded-For"].ShouldBe("10.0.0.1, 127.0.0.1");
    }

    [Theory]
    [MemberData(nameof(Paths))]
    public async Task ResponseHeaders_ReachTheCaller_ExceptThoseOfTheConnection(GatewayPath path)
    {
        var script = cluster.Add(
            "200|Connection: x-hop|X-Hop: 1|Alt-Svc: clear|Proxy-Authentication-Info: a|Set-Cookie: a=1"
                + "|Set-Cookie: b=2|Strict-Transport-Security: max-age=5",
            path);
        var response = await script.GetAsync();
        string[] removed = ["X-Hop", "Alt-Svc", "Proxy-Authentication-Info"];
        removed.Where(response.Headers.Contains).ShouldBeEmpty();
        response.Headers["Set-Cookie"].ShouldBe(["a=1", "b=2"]);
        response["Strict-Transport-Security"].ShouldBe("max-age=5");
        script.Runs.ShouldBe(1);
    }

    [Theory]
    [MemberData(nameof(Paths))]
    public async Task Response_OfAnyShape_IsExecutedOnce(GatewayPath path)
    {
        var many = string.Concat(Enumerable.Range(0, 150).Select(i => $"|X-{i}: {i}"));
        foreach (var head in new[] { "204", "304", "404", "503", $"200|X-A: {new string('a', 40_000)}", $"200{many}" })
        {
            var script = cluster.Add(head, path);
            var response = await script.GetAsync();
            $"{response.Status}".ShouldBe(head[..3]);
            response.Body.ShouldBe(response.Status is 204 or 304 ? "" : "body");
            script.Runs.ShouldBe(1, head[..3]);
        }
    }

    [Theory]
    [MemberData(nameof(Paths))]
    public async Task Caller_LeavesBeforeTheResponseBegins_TheOwnerIsCanceled(GatewayPath path)
    {
        var (started, canceled) = (new TaskCompletionSource(), new TaskCompletionSource());
        var script = cluster.Add(context => HoldAsync(context, started, canceled), path);
        using (await script.SendAsync())
            await started.Task.WaitAsync(RawConnection.Patience);
        // Well before the gateway's deadline would end the request.
        await canceled.Task.WaitAsync(new ShardGatewayOptions().Deadline / 2);
        script.Runs.ShouldBe(1);
    }

    [Theory]
    [InlineData(GatewayPath.Direct, "text/event-stream", "one")]
    [InlineData(GatewayPath.Yarp, "text/event-stream", "one")]
    [InlineData(GatewayPath.Cache, "text/event-stream", "one")]
    [InlineData(GatewayPath.Direct, "text/event-stream", "")]
    [InlineData(GatewayPath.Yarp, "text/event-stream", "")]
    [InlineData(GatewayPath.Cache, "text/event-stream", "")]
    [InlineData(GatewayPath.Cache, "application/x-ndjson", "one")]
    public async Task Caller_LeavesAQuietStream_TheOwnerIsCanceled(GatewayPath path, string type, string first)
    {
        var canceled = new TaskCompletionSource();
        var script = cluster.Add(
            async context =>
            {
                await Script.RespondAsync(context, $"200|Content-Type: {type}", first);
                await context.Response.Body.FlushAsync();
                await HoldAsync(context, new TaskCompletionSource(), canceled);
            },
            path);
        using (var caller = await script.SendAsync())
        {
            (await caller.ReadHeadAsync()).Status.ShouldBe(200);
            if (first.Length > 0)
                (await caller.ReadChunkAsync()).ShouldBe(first);
        }
        await canceled.Task.WaitAsync(RawConnection.Patience);
        script.Runs.ShouldBe(1);
    }

    [Fact]
    public async Task Caller_DropsAWebSocket_TheOwnerIsCanceled()
    {
        var canceled = new TaskCompletionSource();
        var script = cluster.Add(async context =>
        {
            using var accepted = await context.WebSockets.AcceptWebSocketAsync();
            await HoldAsync(context, new TaskCompletionSource(), canceled);
        });
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("X-Tenant", script.Key);
        await socket.ConnectAsync(new Uri($"ws://{cluster.Cluster.Http.BaseAddress!.Authority}/tenant/x"), default);
        socket.Abort();
        await canceled.Task.WaitAsync(RawConnection.Patience);
    }

    private static async Task HoldAsync(
        HttpContext context, TaskCompletionSource started, TaskCompletionSource canceled)
    {
        started.TrySetResult();
        await Task.Delay(Timeout.Infinite, context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        canceled.TrySetResult();
    }
}
