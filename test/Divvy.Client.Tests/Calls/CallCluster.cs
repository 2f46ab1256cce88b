using Divvy.Client.AspNetCore;
using Divvy.Client.Calls;
using Divvy.Client.Routing;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Builder;

namespace Divvy.Client.Tests.Calls;

/// <summary>A server, instances that answer calls, and a caller that is none of them.</summary>
internal sealed class CallCluster() : LocalCluster("counters")
{
    public const int Shards = 24;

    private ShardRouter router = null!;

    public ShardCaller Caller { get; private set; } = null!;

    /// <summary>What calls of <see cref="Calls.Work"/> do.</summary>
    public Func<Shard, Work, CancellationToken, ValueTask<string>> Work { get; set; } = (_, work, _) => new(work.What);

    public static async Task<CallCluster> StartAsync(int instances, Action<ShardCallOptions>? configure = null)
    {
        var cluster = new CallCluster();
        await cluster.StartServerAsync();
        await cluster.CreateNamespaceAsync(Shards);
        cluster.router = cluster.StartRouter();
        cluster.Caller = cluster.Own(cluster.NewCaller(configure));
        for (var i = 0; i < instances; i++)
            await cluster.AddInstanceAsync($"i{i}", configure);
        await SettledAsync(cluster.Instances, Shards);
        return cluster;
    }

    public async Task<WebApplication> AddInstanceAsync(string id, Action<ShardCallOptions>? configure = null) => AddInstance(
        await CallApplication.StartAsync(id, Address, (shard, work, cancellationToken) => Work(shard, work, cancellationToken), configure));

    public ShardCaller NewCaller(Action<ShardCallOptions>? configure)
    {
        var options = new ShardCallOptions();
        configure?.Invoke(options);
        return new ShardCaller(router, options);
    }
}
