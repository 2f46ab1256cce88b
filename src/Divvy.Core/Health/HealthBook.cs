using System.Collections.Immutable;
using Divvy.Core.Assignment;
using Divvy.Core.Identity;

namespace Divvy.Core.Health;

/// <summary>Tracks which instances of a namespace are failing, based on what happens to their shards.</summary>
/// <remarks>
/// The problem: an instance can live and fail, and then the balance sends it shard after shard, each of which nobody
/// serves for a while. One rule for all phases: a failing instance gets no shards during an exponential backoff, and
/// then one trial shard (a circuit breaker). Activation and release are tracked separately: an instance that cannot
/// release shards keeps serving them.
///
/// It learns from records alone, so every server that follows the store comes to the same result, and a preview shows
/// what the leader does. A server that has just started knows nothing; that costs one trial. Where every instance is
/// suspended the fault is not theirs, and the planner moves nothing. The clock is the caller's. Not thread-safe.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class HealthBook(HealthPolicy policy)
{
    /// <summary>How long letting a shard go shows that the session can let go of more.</summary>
    private const long GivesForMs = 10_000;

    private readonly SortedDictionary<SessionRef, Entry> entries = [];
    private readonly Dictionary<SessionRef, long> gaveAtMs = [];
    private readonly RecentMoves moves = new();
    private readonly PenaltyBook penalties = new(policy);

    /// <summary>Whether a suspension or a penalty is waiting to expire.</summary>
    public bool IsWaiting => entries.Count > 0 || !penalties.IsEmpty;

    /// <summary>A handler of the session failed or did not return.</summary>
    /// <param name="shard">For which shard.</param>
    /// <param name="trouble">Whose, and what.</param>
    /// <param name="serves">Whether the session serves other shards.</param>
    /// <param name="nowMs">Now.</param>
    public void Failed(ShardId shard, ShardTrouble trouble, bool serves, long nowMs)
    {
        ArgumentNullException.ThrowIfNull(trouble);
        if (!entries.TryGetValue(trouble.Session, out var entry))
        {
            entries[trouble.Session] = entry = new Entry(policy);
        }

        if (trouble.Kind == TroubleKind.Yield)
        {
            entry.Giving.Failed(shard, trouble.Error, serves: false, nowMs);
            return;
        }

        entry.Taking.Failed(shard, trouble.Error, serves, nowMs);
        penalties.Failed(shard, trouble.Session.Instance, nowMs);
    }

    /// <summary>The session has begun to serve a shard: whatever it failed on before may be tried again.</summary>
    public void Served(SessionRef session, long nowMs)
    {
        if (!entries.TryGetValue(session, out var entry))
        {
            return;
        }

        var wasSuspended = entry.Taking.OpenUntilMs is not null;
        entry.Taking.Succeeded(nowMs);
        if (wasSuspended)
        {
            penalties.Forgive(session.Instance);
        }
    }

    /// <summary>The session has released a shard.</summary>
    public void LetGo(SessionRef session, long nowMs)
    {
        gaveAtMs[session] = nowMs;
        if (entries.TryGetValue(session, out var entry))
        {
            entry.Giving.Succeeded(nowMs);
        }
    }

    /// <summary>The shard has another owner.</summary>
    public void Moved(ShardId shard, long nowMs) => moves.Add(shard, nowMs);

    /// <summary>The session is over. What its instance could not do with single shards is remembered: it may come back
    /// as it was.</summary>
    public void Forget(SessionRef session)
    {
        entries.Remove(session);
        gaveAtMs.Remove(session);
    }

    public InstanceHealth Of(SessionRef session, long nowMs)
    {
        if (!entries.TryGetValue(session, out var entry))
        {
            return InstanceHealth.Well;
        }

        var (taking, giving) = (entry.Taking, entry.Giving);
        var worse = taking.Failures > 0 ? taking : giving;
        return new InstanceHealth(
            taking.StateAt(nowMs), giving.StateAt(nowMs), worse.Failures, worse.Error,
            Math.Max(0, (worse.OpenUntilMs ?? 0) - nowMs));
    }

    /// <summary>Returns a snapshot of all health information.</summary>
    public FleetHealth At(long nowMs)
    {
        var moved = moves.After(nowMs - policy.CooldownMs);
        return entries.Count + gaveAtMs.Count + moved.Count == 0 && penalties.IsEmpty
            ? FleetHealth.AllWell
            : new FleetHealth(
                entries.Keys.ToImmutableSortedDictionary(session => session, session => Of(session, nowMs)),
                penalties.At(nowMs),
                [.. gaveAtMs.Where(gave => nowMs - gave.Value < GivesForMs).Select(gave => gave.Key)])
            {
                MovedOfLate = moved,
            };
    }

    /// <summary>Returns whether the eligibility of any instance has changed since the last call.</summary>
    public bool TakeChanges(long nowMs)
    {
        var changed = penalties.TakeChanges(nowMs);
        foreach (var entry in entries.Values)
        {
            var now = (entry.Taking.StateAt(nowMs), entry.Giving.StateAt(nowMs));
            changed |= now != entry.Told;
            entry.Told = now;
        }

        return changed;
    }

    private sealed class Entry(HealthPolicy policy)
    {
        public Breaker Taking { get; } = new(policy);

        public Breaker Giving { get; } = new(policy);

        /// <summary>What was last told of it.</summary>
        public (HealthState Takes, HealthState Gives) Told { get; set; }
    }
}
