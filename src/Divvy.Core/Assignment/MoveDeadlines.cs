using System.Collections.Immutable;
using Divvy.Core.Identity;

namespace Divvy.Core.Assignment;

/// <summary>Tracks how long each shard stays in a phase and decides what follows. Every phase has a deadline and an
/// exit.</summary>
/// <remarks>
/// The clock is the observer's own: a record carries no times (nothing volatile belongs in it, R7). Another server that
/// takes over the watch starts from scratch, which makes a deadline longer at worst. Preparing ends in a cancel that
/// names who was late. Yielding and closing do not end in an exclusive namespace: the owner's acknowledgement or its
/// session's end is the only exit, and the wait is reported again and again. In an affinity namespace the shard
/// proceeds without the owner. An owner that does not begin to serve gives the shard back to whoever served it last, or
/// is marked as failing. Not thread-safe: its owner serialises the calls. Only shards in a move take memory.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MoveDeadlines(MoveDeadlinesOptions options)
{
    private readonly SortedDictionary<ShardId, Entry> moves = [];

    /// <summary>How many shards are in a phase with a deadline.</summary>
    public int Count => moves.Count;

    /// <summary>Notes a version of a record; a rewrite that leaves phase and sessions alone does not restart the
    /// clock.</summary>
    public void Observe(in VersionedShard shard, long nowMs)
    {
        var record = shard.Record;
        if (record.Phase == ShardPhase.Stable)
        {
            if (moves.Count > 0)
            {
                moves.Remove(record.Shard);
            }

            return;
        }

        if (moves.TryGetValue(record.Shard, out var known))
        {
            if (known.Shard.Revision > shard.Revision)
            {
                return;
            }

            if (SamePhase(known.Shard.Record, record))
            {
                known.Shard = shard;
                return;
            }
        }

        moves[record.Shard] = new Entry { Shard = shard, SinceMs = nowMs, DueMs = nowMs + LimitOf(record) };
    }

    /// <summary>Forgets the shards whose record is gone.</summary>
    public void KeepOnly(Predicate<ShardId> exists)
    {
        ArgumentNullException.ThrowIfNull(exists);
        foreach (var shard in moves.Keys.Where(shard => !exists(shard)).ToArray())
        {
            moves.Remove(shard);
        }
    }

    /// <summary>Postpones the deadlines of the shards that wait for an instance whose loads make progress (R30). That
    /// instance enforces the timeout of each load itself, and its other shards may be waiting for a handler slot.
    /// </summary>
    public void Extend(Predicate<SessionRef> isLoading, long nowMs)
    {
        ArgumentNullException.ThrowIfNull(isLoading);
        foreach (var entry in moves.Values)
        {
            var record = entry.Shard.Record;
            var loader = record.Phase switch
            {
                ShardPhase.Preparing => record.Next,
                ShardPhase.Activating => record.Owner,
                _ => null,
            };
            if (loader is { } session && isLoading(session))
            {
                entry.DueMs = Math.Max(entry.DueMs, nowMs + Math.Max(options.ActivationTimeoutMs, options.RepeatMs));
            }
        }
    }

    /// <summary>What is due. <paramref name="mode"/> and <paramref name="namespaceRevision"/> are the namespace's, as
    /// read.</summary>
    public MoveDeadlinesReady Tick(
        long nowMs, OwnershipMode mode, Revision namespaceRevision, ISessionDirectory sessions)
    {
        ArgumentNullException.ThrowIfNull(sessions);
        var steps = ImmutableArray.CreateBuilder<RecordStep>();
        var waits = ImmutableArray.CreateBuilder<MoveWait>();
        foreach (var entry in moves.Values)
        {
            if (entry.DueMs > nowMs)
            {
                continue;
            }

            entry.DueMs = nowMs + options.RepeatMs;
            if (entry.Shard.Record.Phase == ShardPhase.Activating)
            {
                Add(steps, Late(entry, nowMs, sessions));
                continue;
            }

            Expire(entry, nowMs, mode, namespaceRevision, steps, waits);
        }

        return steps.Count + waits.Count == 0
            ? MoveDeadlinesReady.Nothing
            : new MoveDeadlinesReady(steps.ToImmutable(), waits.ToImmutable());
    }

    private long LimitOf(ShardRecord record) => record.Phase switch
    {
        ShardPhase.Preparing => options.PrepareTimeoutMs,
        ShardPhase.Activating when record.Former is null => options.PrepareTimeoutMs + options.ActivationTimeoutMs,
        ShardPhase.Activating => options.ActivationTimeoutMs,
        _ => options.YieldTimeoutMs,
    };

    /// <summary>What an owner that says nothing would say itself.</summary>
    private static StepOutcome Late(Entry entry, long nowMs, ISessionDirectory sessions)
    {
        var record = entry.Shard.Record;
        if (record.Owner is not { } owner)
        {
            return StepRefusal.WrongPhase;
        }

        var trouble = new ShardTrouble(
            owner, TroubleKind.Activate, $"it has not been activated for {(nowMs - entry.SinceMs) / 1000} s");
        return record.Former is { } former && former.Session != owner && sessions.IsLive(former.Session)
            ? Handoff.GiveUp(entry.Shard, former.Session, trouble)
            : Handoff.NoteFailure(entry.Shard, trouble);
    }

    private void Expire(
        Entry entry,
        long nowMs,
        OwnershipMode mode,
        Revision namespaceRevision,
        ImmutableArray<RecordStep>.Builder steps,
        ImmutableArray<MoveWait>.Builder waits)
    {
        var record = entry.Shard.Record;
        var seconds = (nowMs - entry.SinceMs) / 1000;
        if (record.Phase == ShardPhase.Preparing)
        {
            if (record.Next is { } next)
            {
                var late = $"it was not ready after {seconds} s";
                Add(steps, Handoff.Cancel(
                    entry.Shard, new ShardTrouble(next, TroubleKind.Prepare, late), $"{next.Instance}: {late}"));
            }

            return;
        }

        if (record.Owner is not { } owner)
        {
            return;
        }

        var message = $"waiting for instance {owner.Instance} to yield shard {record.Shard} for {seconds} s";
        var proceed = Handoff.ProceedWithoutAcknowledgement(entry.Shard, mode, namespaceRevision, message);
        if (proceed.Refusal == StepRefusal.Mode)
        {
            waits.Add(new MoveWait(record.Shard, owner, record.Phase, entry.SinceMs, message));
            return;
        }

        Add(steps, proceed);
    }

    private static void Add(ImmutableArray<RecordStep>.Builder steps, StepOutcome outcome)
    {
        if (outcome.IsStep)
        {
            steps.Add(outcome.Step);
        }
    }

    private static bool SamePhase(ShardRecord left, ShardRecord right) =>
        left.Phase == right.Phase && left.Owner == right.Owner && left.Next == right.Next
        && left.Generation == right.Generation;

    private sealed class Entry
    {
        public required VersionedShard Shard { get; set; }

        public required long SinceMs { get; init; }

        public required long DueMs { get; set; }
    }
}
