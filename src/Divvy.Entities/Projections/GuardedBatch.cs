using Divvy.Client.Containment;
using Divvy.Client.Storage;
using Divvy.Core.Keys;
using Divvy.Rpc.Sharding;

namespace Divvy.Entities.Projections;

/// <summary>Sends a batch to a projection's target under the host's crash guard (E27 in docs/design/containment.md).
/// Each suspect is sent alone.</summary>
internal sealed class GuardedBatch(CrashGuard guard, HostedProjection projection, ProjectionTarget target)
{
    /// <summary>All entities of a batch become suspects together, so batches are small during a watch.</summary>
    private const int MaxRecorded = 32;

    /// <inheritdoc cref="ProjectionTarget.ApplyAsync"/>
    public Task<string?> ApplyAsync(List<EntityChange<StoredValue?>> changes, IEnumerable<MarkedShard> shards)
    {
        var ids = shards.Select(marked => marked.Shard.Shard.Shard).ToList();
        var isWatched = ids.Exists(guard.IsWatched);
        return isWatched || changes.Exists(change => guard.Concerns(ids[0], change.Key))
            ? ApplyInPartsAsync(changes, isWatched)
            : target.ApplyAsync(changes);
    }

    private async Task<string?> ApplyInPartsAsync(List<EntityChange<StoredValue?>> changes, bool isWatched)
    {
        var all = changes.Select(change => (Change: change, Work: NameOf(change)))
            .ToLookup(one => guard.IsSuspect(one.Work));
        foreach (var (change, work) in all[true])
        {
            if (await ApplySuspectAsync(change, work).ConfigureAwait(false) is { } failure)
                return failure;
        }

        foreach (var part in all[false].Chunk(isWatched ? MaxRecorded : changes.Count))
        {
            var names = Array.ConvertAll(part, one => one.Work);
            using var run = isWatched ? await guard.BeginBatchAsync(names, default).ConfigureAwait(false) : null;
            if (await target.ApplyAsync([.. part.Select(one => one.Change)], run).ConfigureAwait(false) is { } failure)
                return failure;
        }

        return null;
    }

    private async Task<string?> ApplySuspectAsync(EntityChange<StoredValue?> change, WorkName work)
    {
        try
        {
            using var run = await guard.BeginSuspectAsync(work, default).ConfigureAwait(false);
            return await target.ApplyAsync([change], run).ConfigureAwait(false);
        }
        catch (QuarantineException quarantine)
        {
            target.Report(quarantine, change.Key);
            return WorkName.ParkedCause;
        }
    }

    private WorkName NameOf(EntityChange<StoredValue?> change) => new()
    {
        Kind = RunKind.Projection,
        Key = change.Key,
        Method = projection.Name,
        Input = change.State is { } state ? KeyHash.Of(state.Memory.Span) : 0,
    };
}
