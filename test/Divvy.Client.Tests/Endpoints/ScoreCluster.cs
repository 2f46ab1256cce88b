using Divvy.Client.Hosting;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Builder;

namespace Divvy.Client.Tests.Endpoints;

/// <summary>A server, and instances whose endpoints require shards.</summary>
internal sealed class ScoreCluster() : LocalCluster("counters")
{
    public const int Shards = 24;

    public static async Task<ScoreCluster> StartAsync(int instances, bool createNamespace = true)
    {
        var cluster = new ScoreCluster();
        await cluster.StartServerAsync();
        if (createNamespace)
            await cluster.CreateNamespaceAsync(Shards);
        for (var i = 0; i < instances; i++)
            await cluster.AddInstanceAsync($"i{i}");
        if (createNamespace)
            await cluster.SettledAsync(cluster.Instances);
        return cluster;
    }

    public async Task<WebApplication> AddInstanceAsync(string id, Action<ShardHostOptions>? configure = null) =>
        AddInstance(await ScoreApplication.StartAsync(id, Address, configure: configure));

    public Task SettledAsync(IReadOnlyCollection<WebApplication> among) => SettledAsync(among, Shards);
}
