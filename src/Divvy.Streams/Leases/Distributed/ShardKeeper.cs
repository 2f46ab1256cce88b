using System.Collections.Concurrent;
using System.Collections.Immutable;
using Divvy.Client.Listing;
using Divvy.Core.Identity;
using Divvy.Core.Keys;
using Divvy.Core.Streams;
using Divvy.Kinesis.Leases;
using Divvy.Streams.Kinesis;
using Microsoft.Extensions.Logging;

namespace Divvy.Streams.Leases.Distributed;

/// <summary>Keeps the streams' shards and the namespace's in step: adds those that may be processed, forgets finished
/// ones nobody needs. The rules are <see cref="ShardSync"/> and <see cref="Lineage"/>. All workers begin with it; after
/// that the one with the lowest id among those that live does it, and two that both think it is theirs do no harm:
/// adding is done once.
/// <para>When a stream was deleted and made again, finished leases of the former one are forgotten and added anew.
/// Those that are not finished only their owner can change (<see cref="InPresentStream"/>), so every worker looks now
/// and then.</para></summary>
internal sealed partial class ShardKeeper(
    DistributedLeaseStoreOptions options, ListedShardClient client, TimeProvider time, ILogger logger)
{
    /// <summary>How often a worker looks whether the streams are still the same, when another one does the rest: every
    /// 30 s with the default.</summary>
    private readonly TimeSpan lookInterval = options.ShardSyncInterval * 15;

    private readonly StreamWatcher watcher = new(
        options.Shards, options.RecreatedStream, options.Namespace, options.ShardSyncInterval * 5, time, logger)
    {
        InitialTimestamp = options.InitialTimestamp,
    };

    private readonly KeySurvey survey =
        new(options.Namespace, options.Streams, options.Shards, options.OriginalStream, time, logger);

    /// <summary>By stream: what was seen last, and the leases that were due then.</summary>
    private readonly ConcurrentDictionary<string, (StreamLook Look, Dictionary<string, StreamLease> Due)> looks =
        new(StringComparer.Ordinal);

    private TaskCompletionSource asked = NewSignal();
    private long cleanedAt = time.GetTimestamp();
    private long lookedAt = time.GetTimestamp();

    /// <summary>Called after each comparison: what this worker holds may turn out to be of a former stream.</summary>
    public Func<Task>? Compared { get; set; }

    /// <summary>Compares again and again until stopped.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                var isAsked = await WaitAsync(cancellationToken).ConfigureAwait(false);
                if (survey.IsAdoptionDue(options.Keys, lookInterval))
                    await AdoptAsync(cancellationToken).ConfigureAwait(false);
                if (isAsked || time.GetElapsedTime(lookedAt) >= lookInterval
                    || await IsOursAsync(cancellationToken).ConfigureAwait(false))
                    await SyncAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                // Whatever it was: without this loop shards would come that nobody reads.
                LogFailed(failure.SafeMessage());
            }
        }
    }

    /// <summary>Finds which keys the streams' leases have; before anything else.</summary>
    public async Task FindKeysAsync(CancellationToken cancellationToken)
    {
        var leases = await ReadAllLeasesAsync(cancellationToken).ConfigureAwait(false);
        var plan = await survey.PlanAsync(leases, LeaseKeyFormat.AsFound, cancellationToken).ConfigureAwait(false);
        options.Keys = plan.Keys;
    }

    /// <summary>Has shards and leases compared now.</summary>
    public void Ask() => Volatile.Read(ref asked).TrySetResult();

    /// <summary>Adds the shards that are missing, of all streams.</summary>
    public async Task SyncAsync(CancellationToken cancellationToken)
    {
        lookedAt = time.GetTimestamp();
        await EachStream.RunAsync(options.Keys.Streams, stream => SyncAsync(stream, cancellationToken), logger)
            .ConfigureAwait(false);
        if (IsCleaningDue())
            cleanedAt = time.GetTimestamp();
        if (Compared is { } compared)
            await compared().ConfigureAwait(false);
    }

    /// <summary>What a lease is in the stream that there is now: itself, or a new one if it is of a former stream.
    /// Null: that has no such shard, or its turn has not come.</summary>
    public StreamLease? InPresentStream(StreamIdentity stream, StreamLease lease)
    {
        if (!looks.TryGetValue(stream.Name, out var seen))
            return lease;
        var (look, due) = seen;
        var isFormer = lease.StreamEpoch is { } own && look.Epoch is { } now
            ? own < now
            : look.Former.Any(former => former.Key == lease.Key && former.Checkpoint == lease.Checkpoint);
        if (!isFormer)
            return look.WithTime(lease) with { StreamEpoch = lease.StreamEpoch ?? look.Epoch };
        return due.TryGetValue(lease.Key, out var next) ? FormerStream.Replace(lease, next) : null;
    }

    /// <summary>The children of a shard that is at its end, and those shards that may be processed once it is
    /// finished.</summary>
    /// <param name="finished">The lease as it will be.</param>
    /// <param name="reached">How far it was checkpointed before.</param>
    /// <param name="stream">Its stream.</param>
    /// <param name="named">Its children, if the last read named them.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task<(ImmutableArray<string> Children, IReadOnlyList<NewShard> Ready)> ChildrenAsync(
        StreamLease finished,
        Checkpoint reached,
        StreamIdentity stream,
        IReadOnlyList<StreamShard> named,
        CancellationToken cancellationToken)
    {
        var listed = await ListAsync(stream, named, cancellationToken).ConfigureAwait(false);
        var id = StreamIdentity.ShardOf(finished.Key);
        var children = listed.Where(shard => shard.Parents.Contains(id)).ToList();
        var read = await client.ReadAllAsync(cancellationToken).ConfigureAwait(false);
        // The end of a former stream's shard is not that of the other parent of a merged one.
        var leases = ToLeases(read.Shards)
            .Where(row => options.Keys.StreamOf(row.Key) == stream && row.Key != finished.Key)
            .Where(row => !(row.StreamEpoch < finished.StreamEpoch)
                || children.Exists(child => options.Keys.KeyOf(stream, child.Id) == row.Key))
            .Append(finished).ToList();
        var ready = Missing(stream, listed, leases, options.InitialPosition)
            .Where(lease => children.Exists(child => options.Keys.KeyOf(stream, child.Id) == lease.Key))
            .Select(lease => lease with
            {
                Checkpoint = reached.IsRecord ? Checkpoint.TrimHorizon : lease.Checkpoint,
                StreamEpoch = finished.StreamEpoch,
                LatestMs = !reached.IsRecord && lease.Checkpoint == Checkpoint.AtTimestamp ? finished.LatestMs : null,
            });
        return ([.. children.Select(child => options.Keys.KeyOf(stream, child.Id))], [.. ready.Select(ToShard)]);
    }

    /// <summary>The shards of the application's streams as leases.</summary>
    public IReadOnlyList<StreamLease> ToLeases(IReadOnlyList<ShardInfo> shards) =>
        [.. shards.Where(shard => options.Keys.StreamOf(shard.Shard.Value) is not null).Select(ToLease)];

    /// <summary>A shard as a lease, with those who hold it now. One that an operator finished is finished.</summary>
    private static StreamLease ToLease(ShardInfo shard)
    {
        var (lease, generation) = LeaseRow.Decode(shard.Shard.Value, shard.State);
        if (shard.IsFinished)
            return lease with { Checkpoint = Checkpoint.ShardEnd };
        // An owner whose strict cap keeps it from reading the shard writes a row without an owner.
        if (lease.Owner is null && generation == shard.Generation.Value)
            return lease;
        return lease with
        {
            Owner = (shard.Next ?? shard.Owner)?.Value,
            YieldingOwner = shard.Next is null ? null : shard.Owner?.Value,
        };
    }

    /// <summary>The keys of closed shards that are read alongside their children, as last seen.</summary>
    public HashSet<string> DrainingKeys() =>
    [
        .. from stream in options.Keys.Streams
           where !options.ParentsFirst && looks.ContainsKey(stream.Name)
           from shard in looks[stream.Name].Look.Shards
           where shard.IsClosed
           select options.Keys.KeyOf(stream, shard.Id),
    ];

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private async Task<List<StreamLease>> ReadAllLeasesAsync(CancellationToken cancellationToken)
    {
        var read = await client.ReadAllAsync(cancellationToken).ConfigureAwait(false);
        return [.. read.Shards.Select(shard => LeaseRow.Decode(shard.Shard.Value, shard.State).Lease)];
    }

    /// <summary>Adds the streams that could not be read so far, and can now.</summary>
    private async Task AdoptAsync(CancellationToken cancellationToken)
    {
        var leases = await ReadAllLeasesAsync(cancellationToken).ConfigureAwait(false);
        options.Keys = await survey.AdoptAsync(options.Keys, leases, cancellationToken).ConfigureAwait(false);
        Ask();
    }

    /// <summary>Waits until it is time to look, or somebody asks for it, which is then true.</summary>
    private async Task<bool> WaitAsync(CancellationToken cancellationToken)
    {
        try
        {
            await Volatile.Read(ref asked).Task.WaitAsync(options.ShardSyncInterval, time, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return false;
        }
        Volatile.Write(ref asked, NewSignal());
        return true;
    }

    private async Task SyncAsync(StreamIdentity stream, CancellationToken cancellationToken)
    {
        IReadOnlyList<ShardInfo> all = [];
        StreamLook look;
        List<StreamLease> leases;
        IReadOnlyList<StreamLease> missing;
        do
        {
            look = await watcher.LookAsync(stream, options.Keys, ReadAsync, cancellationToken).ConfigureAwait(false);
            leases = [.. look.Leases.Except(look.Former)];
            var due = Missing(stream, look.Shards, leases, look.Beginning(options.InitialPosition))
                .Select(lease => look.Complete(lease, options.InitialPosition))
                .ToDictionary(static lease => lease.Key, StringComparer.Ordinal);
            looks[stream.Name] = (look, due);
            missing = [.. WithoutKept(due.Values, look.Former)];
        }
        while (missing.Count > 0
            && await watcher.HasChangedAsync(stream.Name, look, cancellationToken).ConfigureAwait(false));
        var former = look.Former.Select(static lease => lease.Key).ToHashSet(StringComparer.Ordinal);
        var added = missing.Select(static lease => lease.Key).ToHashSet(StringComparer.Ordinal);
        var finished = all.Where(shard => shard.IsFinished && former.Contains(shard.Shard.Value)).ToList();
        // A name is free once it is forgotten. Those that are not used again go last: until then they say that the
        // application had begun.
        await client.ForgetAsync(finished.Where(shard => added.Contains(shard.Shard.Value)), cancellationToken)
            .ConfigureAwait(false);
        if (missing.Count > 0)
        {
            await client.AddAsync([.. missing.Select(ToShard)], null, cancellationToken).ConfigureAwait(false);
            LogAdded(missing.Count, missing[0].Key);
        }
        if (look.Leases.Count == 0 && stream == options.Keys.Plain)
            watcher.RequireOwnKeys(options.Keys, await ReadAllLeasesAsync(cancellationToken).ConfigureAwait(false));
        await client.ForgetAsync(finished.Where(shard => !added.Contains(shard.Shard.Value)), cancellationToken)
            .ConfigureAwait(false);
        // Finished leases of a stream that was made again just now must not go: they say that the application had
        // begun.
        if (IsCleaningDue()
            && !await watcher.HasChangedAsync(stream.Name, look, cancellationToken).ConfigureAwait(false))
            await CleanAsync(all, leases, look.Shards, cancellationToken).ConfigureAwait(false);
        if (missing.Count == 0 && leases.Exists(static lease => !lease.IsFinished)
            && HashRangeAudit.Holes(leases) is { Count: > 0 } holes)
            LogHoles(stream.Name, holes.Count);

        async Task<IReadOnlyList<StreamLease>> ReadAsync(CancellationToken token)
        {
            all = (await client.ReadAllAsync(token).ConfigureAwait(false)).Shards;
            return [.. all.Select(ToLease)];
        }
    }

    /// <summary>Leaves out what has to wait: former leases that are not finished, which only their owner can renew, and
    /// what comes from them. The rest is in the order in which it is to be created.</summary>
    private static IEnumerable<StreamLease> WithoutKept(
        IEnumerable<StreamLease> due, IReadOnlyList<StreamLease> former)
    {
        var kept = former.Where(static lease => !lease.IsFinished).Select(static lease => lease.Key)
            .ToHashSet(StringComparer.Ordinal);
        foreach (var lease in ShardSync.Generations(due).SelectMany(static some => some))
        {
            if (kept.Contains(lease.Key) || lease.Parents.Any(kept.Contains))
                kept.Add(lease.Key);
            else
                yield return lease;
        }
    }

    private IReadOnlyList<StreamLease> Missing(
        StreamIdentity stream,
        IReadOnlyList<StreamShard> listed,
        IReadOnlyList<StreamLease> leases,
        Checkpoint initial) =>
        ShardSync.Missing(listed, leases, options.ParentsFirst, initial, shard => options.Keys.KeyOf(stream, shard));

    /// <summary>All shards of the stream; what the last read named counts although the listing may not have it
    /// yet.</summary>
    private async Task<IReadOnlyList<StreamShard>> ListAsync(
        StreamIdentity stream, IReadOnlyList<StreamShard> named, CancellationToken cancellationToken)
    {
        try
        {
            var listed = await options.Shards.ListShardsAsync(stream.Name, cancellationToken).ConfigureAwait(false);
            return [.. listed, .. named.ExceptBy(listed.Select(shard => shard.Id), shard => shard.Id)];
        }
        catch (KinesisException failure) when (named.Count > 0)
        {
            LogFailed(failure.Message);
            return named;
        }
    }

    /// <summary>Names its parents only if it had to wait for them: an instance does not let a shard go before it has
    /// dropped its parents, and one that runs beside them would be stuck there.</summary>
    private NewShard ToShard(StreamLease lease) => new(new ShardId(lease.Key))
    {
        Parents = options.ParentsFirst ? [.. lease.Parents.Select(parent => new ShardId(parent))] : [],
        Range = lease.HashKeys is { } keys ? ToRange(keys) : HashRange.Full,
        State = LeaseRow.Encode(options.Keys.WithSource(lease), generation: 0),
    };

    /// <summary>The upper half of the 128 bits, for people; at least one hash wide.</summary>
    private static HashRange ToRange(HashKeyRange keys)
    {
        var (start, last) = ((ulong)(keys.Start >> 64), (ulong)(keys.End >> 64));
        return new HashRange(start, unchecked(last + 1));
    }

    private async Task CleanAsync(
        IReadOnlyList<ShardInfo> all,
        List<StreamLease> leases,
        IReadOnlyList<StreamShard> shards,
        CancellationToken cancellationToken)
    {
        var lineage = new Lineage(leases);
        var listed = shards.Select(static shard => shard.Id).ToHashSet(StringComparer.Ordinal);
        var removable = leases
            .Where(lease => lineage.IsRemovable(lease, listed.Contains(StreamIdentity.ShardOf(lease.Key))))
            .Select(lease => lease.Key).ToHashSet(StringComparer.Ordinal);
        var forgotten = await client.ForgetAsync(
            all.Where(shard => shard.IsFinished && removable.Contains(shard.Shard.Value)), cancellationToken)
            .ConfigureAwait(false);
        if (forgotten > 0)
            LogForgotten(forgotten);
    }

    private async Task<bool> IsOursAsync(CancellationToken cancellationToken) =>
        await client.InstancesAsync(cancellationToken).ConfigureAwait(false) is [var lowest, ..]
        && lowest.Value == options.WorkerId;

    private bool IsCleaningDue() => time.GetElapsedTime(cleanedAt) >= options.CleanupInterval;

    [LoggerMessage(Level = LogLevel.Information, Message = "Added {Count} leases, the first of them {Key}")]
    private partial void LogAdded(int count, string key);

    [LoggerMessage(Level = LogLevel.Information, Message = "Removed {Count} finished leases")]
    private partial void LogForgotten(int count);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed to compare shards and leases; retrying: {Failure}")]
    private partial void LogFailed(string failure);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Stream {Stream}: {Count} ranges of hash keys have no lease, and no shard that could get one is"
            + " listed")]
    private partial void LogHoles(string stream, int count);
}
