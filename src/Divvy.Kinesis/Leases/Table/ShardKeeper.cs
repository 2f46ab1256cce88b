using Divvy.Core.Streams;
using Divvy.Streams.Core;
using Divvy.Streams.Leases;
using Divvy.Streams.Leases.Table;
using Microsoft.Extensions.Logging;

namespace Divvy.Kinesis.Leases.Table;

/// <summary>Keeps leases and shards in step: creates the leases that are missing, deletes those nobody needs. All
/// workers begin with it; after that the one with the lowest id does it, and when it is not clear who that is, two of
/// them do no harm: leases are created only where none is.</summary>
internal sealed partial class ShardKeeper(
    TableLeaseStoreOptions options, ILeaseTable table, LeaseLoop loop, KeySurvey survey, ILogger logger)
{
    /// <summary>After this time a stream is described again.</summary>
    private static readonly TimeSpan streamAge = TimeSpan.FromSeconds(10);

    /// <summary>How often a worker asks for a stream that it could not read at its start.</summary>
    private static readonly TimeSpan adoptionInterval = TimeSpan.FromSeconds(25);

    /// <summary>When it is looked again at a stream that is being made, or whose former leases have not all given way.
    /// </summary>
    private readonly TimeSpan unsettledInterval = options.PollInterval * 2;

    private readonly StreamWatcher watcher = new(
        options.Shards, options.RecreatedStream, options.ApplicationName, streamAge,
        options.TimeProvider, logger)
    {
        InitialTimestamp = options.InitialTimestamp,
    };

    private readonly Dictionary<string, (WorkerBeat Beat, long Since)> silent = new(StringComparer.Ordinal);
    private readonly RevokedLeases revoked = new(options);
    private bool isUnsettled;
    private long cleanedAt = options.TimeProvider.GetTimestamp();

    /// <summary>The counter is the fencing token, so a new lease must begin above those of its parents, and of a lost
    /// one with its key. No lease is written once in each millisecond.</summary>
    private long FirstCounter => options.TimeProvider.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Compares again and again until stopped.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                var isSoon = isUnsettled && options.SyncInterval > unsettledInterval;
                var pause = isSoon ? unsettledInterval : options.SyncInterval;
                await Task.Delay(pause, options.TimeProvider, cancellationToken).ConfigureAwait(false);
                if (survey.IsAdoptionDue(options.Keys, adoptionInterval))
                    await TryAsync(AdoptAsync, cancellationToken).ConfigureAwait(false);
                if (IsFirst())
                    await TryAsync(SyncAsync, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Stopping is how this ends.
        }
    }

    /// <summary>Creates the leases that are missing, of all streams.</summary>
    public async Task SyncAsync(CancellationToken cancellationToken)
    {
        isUnsettled = false;
        await EachStream.RunAsync(options.Keys.Streams, stream => SyncAsync(stream, cancellationToken), logger)
            .ConfigureAwait(false);
        if (!isUnsettled)
            revoked.Clear();
        if (!IsCleaningDue())
            return;
        await ForgetSilentAsync(cancellationToken).ConfigureAwait(false);
        cleanedAt = options.TimeProvider.GetTimestamp();
    }

    /// <summary>Creates the leases of the children of a finished shard, and returns their keys. A merged shard whose
    /// other parent has no lease yet gets its own when that one is finished: a row without a parent's row would be
    /// taken for one whose parent is long gone.</summary>
    /// <param name="term">The shard that is at its end.</param>
    /// <param name="named">Its children, if the last read named them; otherwise they are asked for.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task<IReadOnlyList<string>> CreateChildrenAsync(
        LeaseTerm term, IReadOnlyList<StreamShard> named, CancellationToken cancellationToken)
    {
        var children = named;
        if (children.Count == 0)
        {
            var shards = await options.Shards.ListShardsAsync(term.Stream, cancellationToken).ConfigureAwait(false);
            children = [.. shards.Where(shard => shard.Parents.Contains(term.Shard))];
        }

        var beginning = await BeginningOfChildrenAsync(term, cancellationToken).ConfigureAwait(false);
        var leases = children
            .Select(child => ShardSync.LeaseOf(
                child, beginning, shard => StreamIdentity.Sibling(term.Lease.Key, shard)) with
            {
                StreamEpoch = term.Lease.StreamEpoch ?? watcher.EpochOf(term.Stream),
                LatestMs = beginning == Checkpoint.AtTimestamp ? term.Lease.LatestMs : null,
                Counter = Math.Max(FirstCounter, term.Fence),
            })
            .Select(options.Keys.WithSource)
            .ToList();
        var ready = new List<StreamLease>();
        foreach (var lease in leases)
        {
            if (await HasParentsAsync(lease, term.Lease.Key, cancellationToken).ConfigureAwait(false))
                ready.Add(lease);
        }

        await CreateAsync(ready, cancellationToken).ConfigureAwait(false);
        return [.. leases.Select(static lease => lease.Key)];
    }

    /// <summary>Creates the leases that are missing of one stream. Those of a former stream of its name count for
    /// nothing and give way after that: until then they say that the application had begun.</summary>
    private async Task SyncAsync(StreamIdentity stream, CancellationToken cancellationToken)
    {
        StreamLook look;
        List<StreamLease> leases;
        List<StreamLease> missing;
        do
        {
            look = await watcher.LookAsync(stream, options.Keys, ReadAllAsync, cancellationToken).ConfigureAwait(false);
            isUnsettled |= look.Shards.Count == 0;
            leases = [.. look.Leases.Except(look.Former)];
            missing =
            [
                .. ShardSync.Missing(
                    look.Shards, leases, options.ParentsFirst, look.Beginning(options.InitialPosition),
                    shard => options.Keys.KeyOf(stream, shard))
                    .Select(lease => Complete(lease, look))
                    .Select(options.Keys.WithSource),
            ];
        }
        while (missing.Count > 0
            && await watcher.HasChangedAsync(stream.Name, look, cancellationToken).ConfigureAwait(false));
        if (!await BeginAsync(look, missing, cancellationToken).ConfigureAwait(false))
        {
            isUnsettled = true;
            return;
        }

        if (look.Leases.Count == 0 && stream == options.Keys.Plain)
            watcher.RequireOwnKeys(options.Keys, await ReadAllAsync(cancellationToken).ConfigureAwait(false));
        await MarkAsync(leases, look, cancellationToken).ConfigureAwait(false);
        // Finished leases of a stream that was made again just now must not go: they say that the application had
        // begun.
        if (IsCleaningDue()
            && !await watcher.HasChangedAsync(stream.Name, look, cancellationToken).ConfigureAwait(false))
            await CleanAsync(leases, look.Shards, cancellationToken).ConfigureAwait(false);
        if (missing.Count == 0 && HashRangeAudit.Holes(leases) is { Count: > 0 } holes
            && leases.Exists(static lease => !lease.IsFinished))
            LogHoles(stream.Name, holes.Count);
    }

    private Task<IReadOnlyList<StreamLease>> ReadAllAsync(CancellationToken cancellationToken) =>
        table.ReadAllAsync(isConsistent: true, cancellationToken);

    /// <summary>The holder of a lost lease stays its owner, because it may still be reading.</summary>
    private StreamLease Complete(StreamLease missing, StreamLook look) =>
        look.Complete(missing, options.InitialPosition) with
        {
            Counter = FirstCounter,
            Owner = look.Lost.FirstOrDefault(lost => lost.Key == missing.Key)?.Holder,
        };

    /// <summary>Creates leases, or puts them in the place of those of a former stream, ancestors first.</summary>
    /// <returns>False: there are still former ones, since somebody holds them; look again soon.</returns>
    private async Task<bool> BeginAsync(
        StreamLook look, IReadOnlyList<StreamLease> missing, CancellationToken cancellationToken)
    {
        var former = new FormerLeases(table, look, revoked);
        await former.MarkAsync(cancellationToken).ConfigureAwait(false);
        foreach (var generation in ShardSync.Generations(missing))
        {
            var replaced = generation.Where(lease => look.Former.Any(one => one.Key == lease.Key)).ToList();
            foreach (var lease in replaced)
            {
                if (!await former.ReplaceAsync(lease, cancellationToken).ConfigureAwait(false))
                    return false;
            }

            await CreateAsync([.. generation.Except(replaced)], cancellationToken).ConfigureAwait(false);
        }

        return await former.DeleteAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Adds the stream, the time of its creation and that of LATEST to leases that lack them: those of the
    /// Java KCL, and of earlier versions.</summary>
    private async Task MarkAsync(
        IReadOnlyList<StreamLease> leases, StreamLook look, CancellationToken cancellationToken)
    {
        var timed = leases.Where(static lease => lease.LatestMs is null).Select(look.WithTime);
        foreach (var some in timed.Where(static lease => lease.LatestMs is not null).Chunk(options.MaxWritesAtOnce))
        {
            var marks = some.Select(one => table.MarkLatestAsync(one.Key, one.LatestMs!.Value, cancellationToken));
            await Task.WhenAll(marks).ConfigureAwait(false);
        }

        var unnamed = leases.Where(static lease => lease.Source is null && LeaseKeys.IsPlain(lease.Key));
        foreach (var some in unnamed.Select(options.Keys.WithSource).Chunk(options.MaxWritesAtOnce))
        {
            await Task.WhenAll(some.Select(lease => table.MarkSourceAsync(lease.Key, lease.Source!, cancellationToken)))
                .ConfigureAwait(false);
        }

        if (look.Epoch is not { } known)
            return;
        foreach (var some in leases.Where(static lease => lease.StreamEpoch is null).Chunk(options.MaxWritesAtOnce))
        {
            await Task.WhenAll(some.Select(lease => table.MarkAsync(lease.Key, known, cancellationToken)))
                .ConfigureAwait(false);
        }
    }

    /// <summary>Where the children of a shard begin that is at its end.</summary>
    private async Task<Checkpoint> BeginningOfChildrenAsync(LeaseTerm term, CancellationToken cancellationToken)
    {
        if (options.InitialPosition != Checkpoint.AtTimestamp)
            return Checkpoint.TrimHorizon;
        var parent = await table.ReadAsync(term.Lease.Key, cancellationToken).ConfigureAwait(false);
        return ShardSync.BeginningOfChild(options.InitialPosition, [parent ?? term.Lease]);
    }

    private async Task<bool> HasParentsAsync(StreamLease child, string finished, CancellationToken cancellationToken)
    {
        foreach (var parent in child.Parents.Where(parent => parent != finished))
        {
            var row = await table.ReadAsync(parent, cancellationToken).ConfigureAwait(false);
            if (row is null || row.StreamEpoch < child.StreamEpoch)
                return false;
        }

        return true;
    }

    private async Task CreateAsync(IReadOnlyList<StreamLease> leases, CancellationToken cancellationToken)
    {
        // A row that another worker has created has another counter. Taking this one for it would hide its renewals.
        List<StreamLease> created = [];
        foreach (var some in leases.Chunk(options.MaxWritesAtOnce))
        {
            var isCreated = await Task.WhenAll(some.Select(lease => table.CreateAsync(lease, cancellationToken)))
                .ConfigureAwait(false);
            created.AddRange(some.Where((_, index) => isCreated[index]));
        }

        if (created.Count == 0)
            return;
        LogCreated(created.Count, created[0].Key);
        loop.Ask((rules, now) =>
        {
            rules.Created(created, now);
            return true;
        });
    }

    private async Task AdoptAsync(CancellationToken cancellationToken)
    {
        var leases = await ReadAllAsync(cancellationToken).ConfigureAwait(false);
        options.Keys = await survey.AdoptAsync(options.Keys, leases, cancellationToken).ConfigureAwait(false);
    }

    private async Task TryAsync(Func<CancellationToken, Task> step, CancellationToken cancellationToken)
    {
        try
        {
            await step(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure)
            when (failure is not OperationCanceledException || !cancellationToken.IsCancellationRequested)
        {
            // Whatever it was: without this loop shards would come that nobody reads.
            LogSyncFailed(failure.SafeMessage());
        }
    }

    private async Task CleanAsync(
        IReadOnlyList<StreamLease> leases, IReadOnlyList<StreamShard> shards, CancellationToken cancellationToken)
    {
        var lineage = new Lineage(leases);
        var listed = shards.Select(static shard => shard.Id).ToHashSet(StringComparer.Ordinal);
        foreach (var lease in leases)
        {
            if (lineage.IsRemovable(lease, listed.Contains(StreamIdentity.ShardOf(lease.Key))))
                await table.DeleteAsync(lease, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Deletes the beats of workers that ended without a word a while ago.</summary>
    private async Task ForgetSilentAsync(CancellationToken cancellationToken)
    {
        var now = options.TimeProvider.GetTimestamp();
        foreach (var beat in await table.ReadBeatsAsync(cancellationToken).ConfigureAwait(false))
        {
            if (!silent.TryGetValue(beat.Worker, out var seen) || seen.Beat != beat)
                silent[beat.Worker] = (beat, now);
            else if (options.TimeProvider.GetElapsedTime(seen.Since, now) >= options.LeaseDuration)
                await table.ForgetAsync(beat, cancellationToken).ConfigureAwait(false);
        }
    }

    private bool IsCleaningDue() => options.TimeProvider.GetElapsedTime(cleanedAt) >= options.CleanupInterval;

    private bool IsFirst() => loop.Ask(static (rules, now) => rules.IsFirst(now));

    [LoggerMessage(Level = LogLevel.Information, Message = "Created {Count} leases, the first of them {Key}")]
    private partial void LogCreated(int count, string key);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed to compare shards and leases; retrying: {Failure}")]
    private partial void LogSyncFailed(string failure);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Stream {Stream}: {Count} ranges of keys have no lease, and no shard that could get one")]
    private partial void LogHoles(string stream, int count);
}
