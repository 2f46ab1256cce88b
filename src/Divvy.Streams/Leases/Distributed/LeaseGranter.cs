using System.Collections.Concurrent;
using Divvy.Client.Hosting;
using Divvy.Client.Listing;
using Divvy.Core.Identity;
using Divvy.Core.Streams;
using Microsoft.Extensions.Logging;

namespace Divvy.Streams.Leases.Distributed;

/// <summary>What the host of the session says about shards, told to the worker as grants, yields and losses of
/// leases.</summary>
/// <remarks>A shard is granted once its row is claimed: the claim says who holds it, and shows in which generation. A
/// yield waits for the worker, then the term ends and only then the host answers, so the next owner reads a row nobody
/// writes any more. Anything else that takes the shard away is a loss. Calls for one shard come one after the other
/// (the
/// host's promise); calls for different shards run side by side.</remarks>
internal sealed partial class LeaseGranter(
    DistributedLeaseStoreOptions options,
    ListedShardClient client,
    ShardKeeper keeper,
    ILeaseHolder holder,
    ILogger logger) : IShardHandler
{
    private readonly ConcurrentDictionary<string, HeldLease> held = new(StringComparer.Ordinal);

    /// <summary>Shards of no known stream. Theirs may be one that could not be read when this worker started.
    /// Shards that wait for a slot under a strict cap are here too.</summary>
    private readonly ConcurrentDictionary<string, ShardContext> foreign = new(StringComparer.Ordinal);
    private readonly LeaseSlots slots = new(options.Cap, keeper, logger);
    private int yields;
    private int yielding;

    /// <summary>The session under which shards are owned.</summary>
    public required Func<SessionRef> Session { get; init; }

    /// <summary>What is held.</summary>
    public ICollection<HeldLease> Held => held.Values;

    /// <summary>Yields that were asked for so far.</summary>
    public int Yields => Volatile.Read(ref yields);

    /// <summary>Yields the worker has not answered.</summary>
    public int Yielding => Volatile.Read(ref yielding);

    /// <summary>The lease of a term; null: the term is over.</summary>
    public HeldLease? Find(LeaseTerm term) =>
        held.TryGetValue(term.Lease.Key, out var lease) && lease.Term == term && !lease.IsOver ? lease : null;

    public async ValueTask AddAsync(ShardContext shard, HandOver? state, CancellationToken cancellationToken)
    {
        var key = shard.Shard.Value;
        if (options.Keys.StreamOf(key) is not { } stream)
        {
            LogForeign(key, options.Namespace);
            foreign[key] = shard;
            return;
        }
        if (!slots.TryTake(shard))
        {
            await ClaimAsync(stream, shard, reader: null, cancellationToken).ConfigureAwait(false);
            foreign[key] = shard;
            keeper.Ask();
            return;
        }
        Begin(await ClaimAsync(stream, shard, options.WorkerId, cancellationToken).ConfigureAwait(false));
    }

    public async ValueTask<HandOver?> PrepareDropAsync(ShardContext shard, CancellationToken cancellationToken)
    {
        foreign.TryRemove(shard.Shard.Value, out _);
        if (!held.TryGetValue(shard.Shard.Value, out var lease))
            return null;
        // The host waits without a limit. Going on without the processor is safe, because its term ends first.
        using var late = new SafeTimeout(options.HandoffTimeout, options.TimeProvider ?? TimeProvider.System);
        using var forced = CancellationTokenSource.CreateLinkedTokenSource(late.Token, shard.OwnershipEnded);
        await YieldAsync(lease, forced.Token).ConfigureAwait(false);
        return null;
    }

    public async ValueTask DropAsync(ShardContext shard, CancellationToken cancellationToken)
    {
        foreign.TryRemove(shard.Shard.Value, out _);
        if (!held.TryGetValue(shard.Shard.Value, out var lease))
            return;
        if (lease.IsFinishing)
        {
            // The answer decides whether this is the end that was wanted, or a loss.
            await lease.Writing.WaitAsync(cancellationToken).ConfigureAwait(false);
            lease.Writing.Release();
        }
        if (End(lease))
            holder.Lost(lease.Term);
    }

    /// <summary>Lets the worker finish what it does with a lease, then ends the term.</summary>
    public async Task YieldAsync(HeldLease lease, CancellationToken forced)
    {
        Interlocked.Increment(ref yields);
        Interlocked.Increment(ref yielding);
        try
        {
            await lease.YieldOnceAsync(() => holder.YieldAsync(lease.Term, forced)).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref yielding);
            End(lease);
        }
    }

    /// <summary>Begins those leases again whose stream was deleted and made again: their terms are lost, since what the
    /// worker reads and checkpoints there is of the former stream. One that cannot be begun stays as it is and is tried
    /// at the next call.</summary>
    public async Task RenewFormerAsync()
    {
        foreach (var lease in Held)
        {
            if (options.Keys.StreamOf(lease.Row.Key) is not { } stream
                || keeper.InPresentStream(stream, lease.Row)?.Counter == lease.Row.Counter)
                continue;
            try
            {
                await RenewAsync(lease, stream, lease.Context.OwnershipEnded).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (lease.Context.OwnershipEnded.IsCancellationRequested)
            {
                // The shard has gone to another worker, which looks for itself.
            }
        }
    }

    /// <summary>Begins the shards whose stream has become known, or for which a slot has become free.</summary>
    public async Task BeginAdoptedAsync()
    {
        foreach (var (key, shard) in foreign.ToArray())
        {
            if (shard.OwnershipEnded.IsCancellationRequested || options.Keys.StreamOf(key) is not { } stream)
                continue;
            if (!slots.TryTake(shard))
                continue;
            var lease = await ClaimAsync(stream, shard, options.WorkerId, CancellationToken.None).ConfigureAwait(false);
            if (foreign.TryRemove(KeyValuePair.Create(key, shard)))
                Begin(lease);
        }
    }

    /// <summary>Ends a term. False: it had ended before.</summary>
    public bool End(HeldLease lease)
    {
        held.TryRemove(KeyValuePair.Create(lease.Term.Lease.Key, lease));
        return lease.End();
    }

    private async Task RenewAsync(HeldLease lease, StreamIdentity stream, CancellationToken cancellationToken)
    {
        // No checkpoint of the former stream may come on top of the new row.
        await lease.Writing.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            var next = await ClaimAsync(stream, lease.Context, options.WorkerId, cancellationToken)
                .ConfigureAwait(false);
            if (!End(lease))
                return;
            holder.Lost(lease.Term);
            Begin(next);
        }
        finally
        {
            lease.Writing.Release();
        }
    }

    private void Begin(HeldLease? lease)
    {
        if (lease is null)
            return;
        lease.EndWith(lease.Context.OwnershipEnded);
        held[lease.Term.Lease.Key] = lease;
        holder.Granted(lease.Term);
    }

    /// <summary>Writes into the row who reads it, if anybody does. Null: the shard has gone on, or is finished; the
    /// host will hear of it.</summary>
    private async Task<HeldLease?> ClaimAsync(
        StreamIdentity stream, ShardContext shard, string? reader, CancellationToken cancellationToken)
    {
        var owner = Session();
        while (true)
        {
            var read = await client.ReadAsync(shard.Shard, cancellationToken).ConfigureAwait(false);
            if (read is not { IsFinished: false })
                return null;
            var (written, generation) = LeaseRow.Decode(shard.Shard.Value, read.State);
            if (keeper.InPresentStream(stream, written) is not { IsFinished: false } row)
            {
                await client.FinishAsync(
                    owner, shard.Shard, shard.Generation, read.State, read.StateRevision, [], cancellationToken)
                    .ConfigureAwait(false);
                return null;
            }
            var switched = row.Owner is not null && generation != shard.Generation.Value;
            var claimed = options.Keys.WithSource(row) with
            {
                Owner = reader,
                Counter = row.Counter + 1,
                OwnerSwitchesSinceCheckpoint = row.OwnerSwitchesSinceCheckpoint + (switched ? 1 : 0),
            };
            var write = await client.WriteStateAsync(
                owner, shard.Shard, shard.Generation, LeaseRow.Encode(claimed, shard.Generation.Value),
                read.StateRevision, cancellationToken).ConfigureAwait(false);
            if (write.Outcome == StateWriteOutcome.Written)
            {
                return new HeldLease(
                    stream.Name, StreamIdentity.ShardOf(claimed.Key), claimed, write.StateRevision, owner, shard);
            }
            if (write.Outcome == StateWriteOutcome.Refused)
            {
                LogGone(shard.Shard, write.Reason);
                return null;
            }
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Shard {Shard} of namespace {Namespace} belongs to no stream of this worker: it is held and not"
            + " processed until a worker with its stream runs")]
    private partial void LogForeign(string shard, string @namespace);

    [LoggerMessage(Level = LogLevel.Information, Message = "Lease {Shard} moved away before it was started: {Reason}")]
    private partial void LogGone(ShardId shard, string reason);
}
