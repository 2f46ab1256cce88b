using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Divvy.Client.AspNetCore;
using Divvy.Core.Keys;
using Divvy.Gateway.Tests.Cluster;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Xunit.Abstractions;

namespace Divvy.Gateway.Tests.Transparency;

/// <summary>Whichever way a request takes, its handler sees the same request and its caller the same response. The ways are both
/// instances, of which one is the owner, and a gateway in each cache mode. <c>DIVVY_REQUESTS</c> sets the number of generated
/// requests, and <c>DIVVY_SEED</c> the first seed.</summary>
public sealed partial class TransparencyTests(ITestOutputHelper output)
{
    private const int Callers = 8;

    private static readonly int Requests = Setting("DIVVY_REQUESTS", RunLength.Pick(1_000, 3_000));
    private static readonly int FirstSeed = Setting("DIVVY_SEED", 0);
    private static readonly IPAddress Caller = IPAddress.Parse("127.0.0.9");

    /// <summary>They describe a connection, a moment or the cache. The planner may move a shard between two requests.</summary>
    private static readonly string[] Ignored =
        ["date", "connection", "transfer-encoding", "content-length", "age", "cache-status", "divvy-generation", "divvy-instance"];

    [Fact]
    [Trait("Category", "Slow")]
    public async Task GeneratedRequests_OnEveryWay_AreSeenAndAnsweredAlike()
    {
        await using var cluster = await ValueCluster.StartAsync(configure: options => options.Cache = CacheMode.Auto, endpoints: Map);
        await cluster.UntilAsync(table => table.Entries.Count(entry => entry.Owner?.Instance.Value == "i0") == ValueCluster.Shards / 2, "balance");
        (string Name, Uri Address)[] ways =
        [
            .. cluster.Instances.Select(instance => ("instance", new Uri(instance.Urls.Single()))),
            ("gateway auto", cluster.Http.BaseAddress!),
            ("gateway on", (await cluster.AddGatewayAsync(options => options.Cache = CacheMode.On)).BaseAddress!),
            ("gateway off", (await cluster.AddGatewayAsync(options => options.Cache = CacheMode.Off)).BaseAddress!),
        ];
        var (hits, executed) = (new int[ways.Length], 0);
        using var done = new CancellationTokenSource();
        var heating = HeatAsync(cluster, done.Token);

        await Task.WhenAll(Enumerable.Range(0, Callers).Select(caller => Task.Run(() => CallAsync(caller))));

        await done.CancelAsync();
        await heating;
        output.WriteLine($"{Requests} requests on {ways.Length} ways, {executed} reached the handler; cache hits {string.Join(", ", hits)}");
        executed.ShouldBeGreaterThan(Requests * 3 / 4);
        MirrorEndpoint.Tunneled.ShouldBePositive();
        hits.Select(count => count > 0).ShouldBe([false, false, true, true, false]);

        async Task CallAsync(int caller)
        {
            var connections = new RawConnection?[ways.Length];
            for (var seed = FirstSeed + caller; seed < FirstSeed + Requests; seed += Callers)
            {
                var request = GeneratedRequest.From(new Random(seed));
                var responses = new RawResponse[ways.Length];
                for (var way = 0; way < ways.Length; way++)
                {
                    var connection = connections[way] ??= await RawConnection.OpenAsync(ways[way].Address, Caller);
                    await connection.WriteAsync(request.ToBytes());
                    responses[way] = await connection.ReadAsync(isHead: request.Method == "HEAD");
                    Interlocked.Add(ref hits[way], responses[way]["Cache-Status"] == "Divvy; hit" ? 1 : 0);
                    // The server may close a connection whose request it has not read to the end.
                    if (responses[way].Status is 400 or 401 or 404 && responses[way]["Divvy-Generation"] == "")
                    {
                        connection.Dispose();
                        connections[way] = null;
                    }
                    var isGateway = ways[way].Name != "instance";
                    var (first, own) = (Describe(request, responses[0], isGateway), Describe(request, responses[way], isGateway));
                    if (own != first)
                        Assert.Fail($"seed {seed}:\n{request}\n\ninstance i0: {Cut(first)}\n\n{ways[way].Name}: {Cut(own)}");
                }
                Interlocked.Add(ref executed, responses[0]["Divvy-Generation"] == "" ? 0 : 1);
            }
            Array.ForEach(connections, connection => connection?.Dispose());
        }
    }

    private static void Map(WebApplication app)
    {
        app.Map("/keys/{key}/{**rest}", MirrorEndpoint.RespondAsync).RequireShard("key");
        app.Map("/tenant/{**rest}", MirrorEndpoint.RespondAsync).RequireShard(ShardKey.Header("X-Tenant"));
    }

    /// <summary>Keeps the keys hot at the gateway whose mode is auto, however slow the machine is.</summary>
    private static async Task HeatAsync(ValueCluster cluster, CancellationToken cancellationToken)
    {
        using var ticks = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (await ticks.WaitForNextTickAsync(CancellationToken.None) && !cancellationToken.IsCancellationRequested)
        {
            foreach (var key in GeneratedRequest.HotKeys.SelectMany(key => Enumerable.Repeat(key, 500)))
                cluster.Gateway.Heat.Count(key, KeyHash.Of(key));
        }
    }

    /// <summary>Leaves out the differences that docs/operate/trust.md and docs/guides/gateway.md state.</summary>
    private static string Describe(GeneratedRequest request, RawResponse response, bool isGateway)
    {
        // Whoever rejects a request that has no endpoint or no key does so in its own words. An instance protects /_divvy.
        if (response["Divvy-Generation"] == "")
            return response.Status == 401 ? "404" : $"{response.Status}";
        var headers = from header in response.Headers
                      where !Ignored.Contains(header.Key, StringComparer.OrdinalIgnoreCase)
                      select $"{header.Key.ToLowerInvariant()}: {string.Join(" | ", header)}";
        var body = request.Target.StartsWith('/') ? response.Body : Target().Replace(response.Body, "");
        return $"{response.Status}\n{string.Join('\n', headers.Order(StringComparer.Ordinal))}\n\n{(isGateway ? OfProxies().Replace(body, "") : body)}";
    }

    private static string Cut(string text) => text[..Math.Min(text.Length, 1_500)];

    private static int Setting(string name, int otherwise) =>
        Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : otherwise;

    /// <summary>A target in absolute form is forwarded in origin form.</summary>
    [GeneratedRegex("(?m)^target .*\n")]
    private static partial Regex Target();

    /// <summary>What a gateway appends to, and what it regards as harmless when it shares a response.</summary>
    [GeneratedRegex("(?m)^(x-forwarded-(for|proto|host)|upgrade-insecure-requests|if-none-match|if-modified-since): .*\n")]
    private static partial Regex OfProxies();
}
