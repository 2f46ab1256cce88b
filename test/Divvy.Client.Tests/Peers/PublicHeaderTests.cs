using System.Net;
using Divvy.Client.AspNetCore;
using Divvy.Client.Peers;
using Divvy.Core.Hosting;
using Divvy.Core.Keys;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.AspNetCore.Routing;

namespace Divvy.Client.Tests.Peers;

/// <summary>What a public caller's headers can and cannot do.</summary>
[Trait("Category", "Slow")]
public sealed class PublicHeaderTests
{
    [Theory]
    [InlineData("/count", true)]
    [InlineData("/count", false)]
    [InlineData("/middleware", true)]
    [InlineData("/middleware", false)]
    public async Task NamedShard_ThatIsNotTheKeys_RunsNothing(string route, bool namesKey)
    {
        await using var cluster = await new GuardedCluster
        {
            Use = app =>
            {
                app.UseShardHost(options => options.KeySelector = context => context.GetRouteValue("key") as string);
                app.MapGet("/middleware/{key}", () => "ran");
            },
        }.StartAsync();
        var key = cluster.Key;
        var own = cluster.Host(0).FindShard(KeyHash.Of(key));

        foreach (var instance in new[] { 0, 1 })
        {
            foreach (var shard in cluster.Host(instance).Shards.Select(held => held.Shard).Where(shard => shard != own))
            {
                var (status, _) = await cluster.GetAsync(
                    instance, $"{route}/{key}", $"Divvy-Shard: {shard}", namesKey ? $"Divvy-Key: {key}" : "X: y");
                status.ShouldBeOneOf(400, 421);
            }
        }
        (await cluster.GetAsync(0, $"{route}/{key}", $"Divvy-Shard: {own}", $"Divvy-Key: {key}")).Status.ShouldBe(200);
    }

    [Fact]
    public async Task OtherSpellingOfTheKey_DoesNotChooseAnotherShard()
    {
        await using var cluster = await new GuardedCluster().StartAsync();
        var (host, owned) = (cluster.Host(0), cluster.Host(0).Shards.Where(held => held.Role == ShardRole.Active).ToList());
        var name = Enumerable.Range(0, 1_000).First(number =>
            owned.Any(held => held.Shard == host.FindShard(KeyHash.Of($"{number}%2Fb")))
            && host.FindShard(KeyHash.Of($"{number}%2Fb")) != host.FindShard(KeyHash.Of($"{number}/b")));

        var response = await cluster.GetAsync(
            0, $"/count/{name}%2Fb", $"Divvy-Key: {name}%2Fb", $"Divvy-Shard: {host.FindShard(KeyHash.Of($"{name}%2Fb"))}");

        response.Status.ShouldBe(400, response.Body);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task HeadersOfPeers_FromAPublicCaller_AreRemovedBeforeTheyCountOrAreForwarded(int instance)
    {
        await using var cluster = await new GuardedCluster().StartAsync();
        string[] forged =
        [
            "Divvy-Revision: 999999", "Divvy-Generation: 999999", "Divvy-Forwarded: 1", "Divvy-Within: forged",
            "Divvy-Replica: 1", "Divvy-Copies: forged", "Divvy-Session: forged", "Divvy-Credential: forged",
        ];

        var (status, seen) = await cluster.GetAsync(instance, $"/headers/{cluster.Key}", forged);

        status.ShouldBe(200, seen);
        seen.Split('\n').Intersect(forged).ShouldBeEmpty();
        seen.ShouldNotContain("Divvy-Credential");
        seen.ShouldNotContain("Divvy-Origin");
    }

    [Fact]
    public async Task Origin_WithoutAHostsProofForForwarding_IsRejected()
    {
        await using var cluster = await new GuardedCluster().StartAsync();
        const string origin = "Divvy-Origin: gateway https 10.1.2.3 1 shop.example .";
        var (own, path) = (cluster.Host(1).Verifier.Credential, $"/caller/{cluster.Key}");

        (await cluster.GetAsync(0, path, origin)).Status.ShouldBe(421);
        (await cluster.GetAsync(0, path, origin, $"Divvy-Credential: {own.ProofFor(PeerPurpose.Route)}")).Status.ShouldBe(421);
        (await cluster.GetAsync(0, path, origin, $"Divvy-Credential: {own.ProofFor(PeerPurpose.Forward)}"))
            .ShouldBe((200, "10.1.2.3 https shop.example"));
    }

    [Theory]
    [InlineData("nobody", "127.0.0.9 http shop.example")]
    [InlineData("instances", "127.0.0.9 http shop.example")]
    [InlineData("everybody", "10.0.0.2 https shop.example")]
    public async Task ForwardedHeaders_WhomeverTheApplicationTrusts_CountAsOnOneProcess(string trusted, string expected)
    {
        var trust = new ForwardedHeadersOptions { ForwardedHeaders = ForwardedHeaders.XForwardedFor | ForwardedHeaders.XForwardedProto };
        trust.KnownIPNetworks.Clear();
        trust.KnownProxies.Clear();
        if (trusted == "instances")
            trust.KnownProxies.Add(IPAddress.Loopback);
        await using var cluster = await new GuardedCluster
        {
            Use = trusted == "nobody" ? null : app => app.UseForwardedHeaders(trust),
        }.StartAsync();

        foreach (var instance in new[] { 0, 1 })
        {
            var seen = await cluster.GetAsync(
                instance, $"/caller/{cluster.Key}", "X-Forwarded-For: 10.0.0.1, 10.0.0.2", "X-Forwarded-Proto: http, https");
            seen.ShouldBe((200, expected), $"at instance {instance}");
        }
    }

    [Fact]
    public async Task OverTls_TheOwnerSeesTheCallersHostAndCertificate_AndNeverThePeers()
    {
        await using var cluster = await new GuardedCluster { HasTls = true }.StartAsync();
        foreach (var instance in new[] { 0, 1 })
        {
            foreach (var user in new[] { "ann", null, "bob" })
            {
                (await cluster.Client(instance, user).GetStringAsync($"/caller/{cluster.Key}"))
                    .ShouldBe($"127.0.0.9 https shop.example{(user is null ? "" : $" CN={user}")}");
            }
        }
    }

    [Fact]
    public async Task ResponseHeadersOfMiddleware_AreSetOnce()
    {
        await using var cluster = await new GuardedCluster
        {
            Use = app => app.Use((context, next) =>
            {
                context.Response.Headers.Append("X-Early", "1");
                context.Response.OnStarting(() =>
                {
                    context.Response.Headers.Append("Set-Cookie", "renewed=1");
                    return Task.CompletedTask;
                });
                return next(context);
            }),
        }.StartAsync();

        using var response = await cluster.Client(1).GetAsync($"/count/{cluster.Key}");

        response.Headers.GetValues("X-Early").ShouldBe(["1"]);
        response.Headers.GetValues("Set-Cookie").ShouldBe(["renewed=1"]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task CallerThatLeaves_EndsTheRequestAtTheOwner(bool hasResponse)
    {
        var (began, ended) = (new TaskCompletionSource(), new TaskCompletionSource());
        await using var cluster = await new GuardedCluster
        {
            Use = app => app.MapGet("/wait/{key}", async (HttpContext http) =>
            {
                using var gone = http.RequestAborted.Register(ended.SetResult);
                await (hasResponse ? http.Response.WriteAsync("hello") : Task.CompletedTask);
                began.SetResult();
                await ended.Task;
            }).RequireShard("key"),
        }.StartAsync();
        using var leave = new CancellationTokenSource();
        var asking = cluster.Client(1).GetStringAsync($"/wait/{cluster.Key}", leave.Token);
        await Eventually.Within(began.Task, "a request at the owner");

        await leave.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(asking);
        await Eventually.Within(ended.Task, "the end of the request at the owner");
    }
}
