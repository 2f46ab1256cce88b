using Divvy.Client.AspNetCore;
using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Coordination.Layout;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Testing;

/// <summary>Provides a <see cref="Client.AspNetCore.Shard"/> and a <see cref="ShardStore"/> for unit tests, without an
/// application. The store is the real implementation, in memory. Its single shard covers every key.</summary>
public sealed class TestShard : IAsyncDisposable
{
    private const string Namespace = "test";

    private readonly ClusterServer server = new(new TestClusterOptions().Timeout);
    private readonly ServiceProvider services;
    private readonly ShardHost host;
    private ShardAdmission? admission;

    private TestShard(TimeProvider? time, Action<ShardStoreOptions>? configure)
    {
        var collection = new ServiceCollection().AddLogging().AddShardStore(Namespace, configure)
            .AddSingleton(time ?? TimeProvider.System)
            .AddSingleton(new TestEnvironment((_, _) => Task.FromResult(true)));
        collection.UseServer("instance-1", server.Connect());
        services = collection.BuildServiceProvider();
        (host, Store) = (services.GetRequiredService<ShardHost>(), services.GetRequiredService<ShardStore>());
    }

    /// <summary>The shard to pass to an endpoint or a call handler.</summary>
    public Shard Shard { get; private set; } = null!;

    /// <summary>The context to pass to an <see cref="IShardHandler"/>.</summary>
    public ShardContext Context => host.ContextOf(admission!);

    /// <summary>The store, which is initially empty.</summary>
    public ShardStore Store { get; }

    /// <summary>Creates an owned shard.</summary>
    /// <param name="key">Becomes <see cref="Shard.Key"/>.</param>
    /// <param name="time">Controls when values expire. Default: the system clock.</param>
    /// <param name="configure">Sets the store's serializer and limits.</param>
    public static async Task<TestShard> CreateAsync(
        string? key = null, TimeProvider? time = null, Action<ShardStoreOptions>? configure = null)
    {
        var test = new TestShard(time, configure);
        await test.server.CreateAsync(Namespace, new NamespaceConfig { Shards = 1 }).ConfigureAwait(false);
        test.host.Start();
        await test.server.WaitUntilServedAsync([test.host]).ConfigureAwait(false);
        test.admission = await test.host.EnterAsync(new ShardRequest(test.host.Shards[0].Shard)).ConfigureAwait(false);
        test.Shard = new Shard(test.host, test.admission, key);
        return test;
    }

    /// <inheritdoc cref="TestCluster.FailNextWrite"/>
    public void FailNextWrite(ShardStoreFailure failure = ShardStoreFailure.Refused) => server.FailNextWrite(failure);

    /// <summary>Cancels <see cref="Shard.OwnershipEnded"/>, and makes the store reject every key.</summary>
    public void LoseOwnership() => host.Kill();

    public async ValueTask DisposeAsync()
    {
        admission?.Dispose();
        host.Kill();
        await services.DisposeAsync().ConfigureAwait(false);
        await server.DisposeAsync().ConfigureAwait(false);
    }
}
