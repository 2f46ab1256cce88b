using System.Net;
using System.Text.Json;
using Divvy.Gateway.Tests.Cluster;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Http;

namespace Divvy.Gateway.Tests;

/// <summary>A gateway before real instances.</summary>
public sealed class ShardGatewayTests
{
    [Fact]
    public async Task Requests_OfACallerThatKnowsNothing_ReachTheOwner()
    {
        await using var cluster = await ValueCluster.StartAsync();
        for (var i = 0; i < 30; i++)
        {
            (await cluster.Http.PutAsync($"/values/k{i}", new StringContent($"v{i}"))).StatusCode.ShouldBe(HttpStatusCode.OK);
            (await cluster.Http.GetStringAsync($"/values/k{i}")).ShouldBe($"v{i}");
        }
        (await cluster.Http.GetAsync("/values/nobody")).StatusCode.ShouldBe(HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task IdenticalReads_CacheOn_ReachTheOwnerOnce()
    {
        // The gateway's clock stands still, so that it waits for an owner's lease however long that takes.
        // With one instance, no shard moves meanwhile, which would end its leases.
        await using var cluster = await ValueCluster.StartAsync(
            instances: 1,
            configure: options => (options.Cache, options.CacheTtl) = (CacheMode.On, TimeSpan.FromHours(1)),
            gatewayTime: new ManualTimeProvider());
        for (var round = 0; round < 100; round++)
        {
            cluster.Values[$"k{round}"] = "v";
            var reads = Enumerable.Range(0, 100).Select(_ => cluster.Http.GetStringAsync($"/values/k{round}"));
            (await Task.WhenAll(reads)).ShouldAllBe(text => text == "v");
            cluster.Reads[$"k{round}"].ShouldBe(1);
        }
    }

    [Fact]
    public async Task IdenticalReads_CacheOff_AllReachTheOwner()
    {
        await using var cluster = await ValueCluster.StartAsync(configure: options => options.Cache = CacheMode.Off);
        cluster.Values["k"] = "v";
        await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => cluster.Http.GetStringAsync("/values/k")));
        cluster.Reads["k"].ShouldBe(100);
    }

    [Fact]
    [Trait("Category", "Alone")]
    public async Task Read_AfterAWriteThroughTheGateway_IsNew()
    {
        await using var cluster = await ValueCluster.StartAsync(configure: options =>
        {
            options.Cache = CacheMode.On;
            options.CacheTtl = TimeSpan.FromMinutes(1);
        });
        for (var i = 0; i < 50; i++)
        {
            await cluster.Http.PutAsync("/values/k", new StringContent($"v{i}"));
            (await cluster.Http.GetStringAsync("/values/k")).ShouldBe($"v{i}");
            (await cluster.Http.GetStringAsync("/values/k")).ShouldBe($"v{i}");
        }
        cluster.Reads["k"].ShouldBe(50);
    }

    [Fact]
    [Trait("Category", "Alone")]
    public async Task Read_AfterAWritePastTheGateway_IsNew()
    {
        static void Configure(ShardGatewayOptions options) =>
            (options.Cache, options.CacheTtl) = (CacheMode.On, TimeSpan.FromMinutes(1));
        // Neither a move nor a slow renewal can end a lease, so only the writes do.
        await using var cluster = await ValueCluster.StartAsync(instances: 1, configure: Configure, gatewayTime: new ManualTimeProvider());
        using var straight = new HttpClient { BaseAddress = new Uri(cluster.Instances[0].Urls.Single()) };
        HttpClient[] writers = [cluster.Http, await cluster.AddGatewayAsync(Configure), straight];
        for (var i = 0; i < 60; i++)
        {
            await writers[i % writers.Length].PutAsync("/values/k", new StringContent($"{i}"));
            (await cluster.Http.GetStringAsync("/values/k")).ShouldBe($"{i}");
            (await cluster.Http.GetStringAsync("/values/k")).ShouldBe($"{i}");
        }
        // Each value was asked for once: it came from memory until it was written.
        cluster.Reads["k"].ShouldBe(60);
    }

    [Theory]
    [InlineData("Set-Cookie=a")]
    [InlineData("Cache-Control=private")]
    [InlineData("Cache-Control=no-store")]
    [InlineData("Vary=*")]
    public async Task Answer_ForOneCallerOnly_GoesToNobodyElse(string header)
    {
        await using var cluster = await ValueCluster.StartAsync(configure: options => options.Cache = CacheMode.On);
        await cluster.Http.GetStringAsync($"/headers/k?{header}");
        var before = cluster.Reads["k"];
        await cluster.Http.GetStringAsync($"/headers/k?{header}");
        cluster.Reads["k"].ShouldBeGreaterThan(before);
    }

    [Fact]
    public async Task Request_OnItsWay_SaysWhereItComesFromAndNothingOfShardsThatTheCallerSaid()
    {
        await using var cluster = await ValueCluster.StartAsync(configure: options => options.Cache = CacheMode.Off);
        using var request = new HttpRequestMessage(HttpMethod.Get, "/headers/k");
        request.Headers.Add("Divvy-Shard", "elsewhere");
        request.Headers.Add("Divvy-Within", "all");
        request.Headers.Add("X-Forwarded-For", "10.0.0.1");
        using var answer = await cluster.Http.SendAsync(request);
        var seen = await answer.Content.ReadFromJsonAsync<Dictionary<string, string>>();
        seen!["Divvy-Shard"].ShouldNotBe("elsewhere");
        seen.ShouldNotContainKey("Divvy-Within");
        seen["X-Forwarded-For"].ShouldStartWith("10.0.0.1, ");
        seen["Host"].ShouldBe(cluster.Http.BaseAddress!.Authority);
    }

    [Fact]
    public async Task Instance_Leaves_NoRequestFailsAndNoneIsOld()
    {
        await using var cluster = await ValueCluster.StartAsync(configure: options => options.Cache = CacheMode.On);
        using var stop = new CancellationTokenSource();
        var callers = Enumerable.Range(0, 8).Select(caller => CheckAsync(cluster.Http, $"k{caller}", stop.Token)).ToList();
        var leaving = cluster.Instances[0].GetHost();
        (await leaving.DrainAsync()).ShouldBeTrue();
        await cluster.UntilAsync(
            table => table.Entries.All(entry => entry.Owner!.Value.Instance.Value == "i1"), "every shard at the other");
        await stop.CancelAsync();
        (await Task.WhenAll(callers)).Sum().ShouldBeGreaterThan(0);
    }

    /// <summary>To ask an overloaded application again would make it worse.</summary>
    [Fact]
    public async Task Answer_503OfTheApplication_IsTheCallers()
    {
        await using var cluster = await ValueCluster.StartAsync(configure: options => options.Cache = CacheMode.Off);
        var asked = 0;
        cluster.Before = context =>
        {
            Interlocked.Increment(ref asked);
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            return context.Response.CompleteAsync();
        };
        (await cluster.Http.GetAsync("/values/k")).StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
        asked.ShouldBe(1);
    }

    [Fact]
    public async Task Owner_IsSilent_TheCallerHearsItWithinTheDeadline()
    {
        await using var cluster = await ValueCluster.StartAsync(
            configure: options => options.Deadline = TimeSpan.FromMilliseconds(200));
        var end = new TaskCompletionSource();
        cluster.Before = _ => end.Task;
        using var answer = await cluster.Http.GetAsync("/values/k");
        end.SetResult();
        answer.StatusCode.ShouldBe(HttpStatusCode.GatewayTimeout);
        var problem = await answer.Content.ReadFromJsonAsync<JsonElement>();
        problem.GetProperty("detail").GetString()!.ShouldContain("'k'");
    }

    /// <summary>Writes and reads one key; fails if an answer is older than what was written. Returns how often.</summary>
    private static async Task<int> CheckAsync(HttpClient http, string key, CancellationToken stop)
    {
        var round = 0;
        while (!stop.IsCancellationRequested || round < 10)
        {
            using var written = await http.PutAsync($"/values/{key}", new StringContent($"{++round}"), default(CancellationToken));
            written.StatusCode.ShouldBe(HttpStatusCode.OK);
            for (var i = 0; i < 3; i++)
                (await http.GetStringAsync($"/values/{key}", default(CancellationToken))).ShouldBe($"{round}");
        }
        return round;
    }
}
