using System.Collections.Concurrent;
using Divvy.Client.Hosting;
using Divvy.Client.Http;
using Divvy.Client.Routing;
using Divvy.Coordination.Layout;
using Divvy.Core.Assignment;
using Divvy.TestKit.Clusters;

namespace Divvy.Client.Tests.EndToEnd;

/// <summary>Everything in one process: the store, a server, instances of the counter service, a router.</summary>
internal sealed class CounterCluster() : LocalCluster("counters")
{
    public const int Shards = 24;

    private readonly ConcurrentQueue<OwnershipEvent> journal = [];

    public ShardRouter Router { get; private set; } = null!;

    public HttpClient Http { get; private set; } = null!;

    public List<CounterInstance> Counters { get; } = [];

    public IReadOnlyCollection<OwnershipEvent> Journal => journal;

    /// <summary>The records of the shards as the server knows them.</summary>
    public IReadOnlyList<ShardRecord> Records =>
        [.. Server.Mirror.Current.Get("counters").Shards.Values.Select(version => version.Record)];

    public static Task<CounterCluster> StartAsync(int instances, int sessionTtlMs = 10_000) =>
        StartAsync(
            instances,
            // Tests say how many shards each instance gets, whatever its callers ask for.
            new NamespaceConfig { Shards = Shards, SessionTtlMs = sessionTtlMs, LoadTolerance = 100 });

    public static async Task<CounterCluster> StartAsync(int instances, NamespaceConfig config)
    {
        var cluster = new CounterCluster();
        await cluster.StartServerAsync(listens: false);
        await cluster.Server.EnsureNamespaceAsync("counters", config);
        cluster.Router = cluster.StartRouter();
        cluster.Http = cluster.Own(new HttpClient(new ShardRoutingHandler(cluster.Router) { InnerHandler = new SocketsHttpHandler() }));
        for (var i = 0; i < instances; i++)
            await cluster.AddInstanceAsync($"i{i}");
        return cluster;
    }

    public async Task<CounterInstance> AddInstanceAsync(string id)
    {
        Counters.Add(Own(await CounterInstance.StartAsync(id, Channels, journal)));
        return Counters[^1];
    }
}
