using Divvy.Client.Hosting;
using Divvy.Core.Hosting;
using Divvy.Core.Keys;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.TestKit.Clusters;

/// <summary>An application that hosts shards.</summary>
public static class TestInstance
{
    public static WebApplicationBuilder CreateBuilder<THandler>(
        string space, string id, Uri server, Action<ShardHostOptions>? configure = null)
        where THandler : class, IShardHandler
    {
        var builder = TestApplication.CreateBuilder();
        builder.Services.AddShardHost<THandler>(space, options =>
        {
            (options.InstanceId, options.Servers) = (id, [server]);
            configure?.Invoke(options);
        });
        return builder;
    }

    public static ShardHost GetHost(this WebApplication app) => app.Services.GetRequiredService<ShardHost>();

    public static int CountOwned(this ShardHost host) =>
        host.Shards.Count(shard => shard.Role == ShardRole.Active && shard.Held == HeldState.Added);

    public static int CountOwned(this WebApplication app) => app.GetHost().CountOwned();

    /// <summary>A key that belongs to this instance and so not to the others.</summary>
    public static string FindOwnedKey(this WebApplication app)
    {
        var host = app.GetHost();
        var owned = host.Shards.Where(shard => shard.Held == HeldState.Added).Select(shard => shard.Shard).ToHashSet();
        return Enumerable.Range(0, 10_000).Select(i => $"key-{i}")
            .First(key => host.FindShard(KeyHash.Of(key)) is { } shard && owned.Contains(shard));
    }
}
