using Divvy.Client.Hosting;
using Divvy.Core.Identity;
using Divvy.Core.Keys;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Storage;

/// <summary>Shows a namespace's open shards to its host. Thread-safe.</summary>
/// <param name="shards">Finds them. They are created from the host's options, so they do not exist yet.</param>
/// <param name="space">The namespace.</param>
internal sealed class HostStore(Func<OpenShards> shards, string space) : IHostStore
{
    public bool IsInServers => !shards().Client.IsDatabase;

    public string? DatabaseProblem => shards().Client is { IsDatabase: true } client ? client.Problem : null;

    public string? DatabaseRejection => shards().Client.Guard?.Health is { } health
        ? health.Rejection ?? (health.GivesUp ? health.Problem : null)
        : null;

    public bool AwaitsShapes => shards().ShapeGuard is { HasVerdict: false };

    public string? ShapeRejection => shards().ShapeGuard?.Rejection;

    public string ShapeReport => shards().ShapeGuard?.Report ?? "";

    public bool HasWritesInFlight => !shards().IsIdle;

    public async ValueTask<bool> HasValuesAsync(string key) =>
        shards().Find(KeyHash.Of(key)) is { } open && await open
            .UseAsync(key, key, static (shard, key) => shard.List(key).Count > 0, default).ConfigureAwait(false);

    public IEnumerable<(ShardId Shard, long Bytes)> ListStoredBytes() => shards().ListResidentBytes();

    public void ReceiveNote(ShardId shard, byte[] note) => shards().Lifecycle.Receive(shard, note);

    public void NoteRegistered() => shards().ShapeGuard?.Wake();

    public StoreReport TakeReport() => shards().Monitor.Take(space);
}
