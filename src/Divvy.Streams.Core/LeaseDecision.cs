using Divvy.Core.Streams;

namespace Divvy.Streams.Core;

/// <summary>What a worker writes, given the table as it sees it: the part of the shared plan that is its own.</summary>
/// <param name="settings">How it deals with leases.</param>
/// <param name="view">The table as it sees it.</param>
/// <param name="now">The time by its own clock.</param>
internal sealed class LeaseDecision(LeaseSettings settings, LeaseTableView view, TimeSpan now)
{
    private readonly Lineage lineage = new(view.Rows.Values.Select(static seen => seen.Row));
    private readonly List<string> staying = view.Staying(withSelf: true, now);
    private List<string> candidates = [];
    private Dictionary<string, int> planned = [];

    /// <summary>Decides.</summary>
    /// <param name="isHeld">Whether this worker holds a lease.</param>
    /// <returns>Writes of rows that no write is under way for, in the order of their keys.</returns>
    public IEnumerable<LeaseWrite> Writes(Func<string, bool> isHeld)
    {
        view.MarkFree(now);
        var plan = Plan();
        var asked = view.Rows.Values.Count(IsComing);
        var room = new StrictRoom(settings, view, isHeld);
        foreach (var (key, seen) in view.Rows)
        {
            if (isHeld(key) || seen.IsBusy || !lineage.IsReady(seen.Row, settings.ParentsFirst) || IsDoubtful(seen))
                continue;
            var target = plan.GetValueOrDefault(key);
            if (ShouldTake(seen, target))
            {
                if (room.TryReserve(seen.Row))
                    yield return LeaseWrite.Take(seen.Row, settings.Worker);
            }
            else if (ShouldAsk(seen, target) && asked < settings.MaxAskedAtOnce && room.TryReserve(seen.Row))
            {
                asked++;
                if (seen.Row.HasThroughput || !view.IsForeign(seen.Row.Owner!))
                    yield return LeaseWrite.Ask(seen.Row, settings.Worker);
                else if (view.ReadingBegan > seen.OwnersSince)
                    yield return LeaseWrite.Take(seen.Row, settings.Worker); // Of KCL 2: two readings had no beat.
            }
        }
    }

    /// <summary>Whether a parent may only seem to be gone: a reading is of no one instant, so the row of a child can be
    /// seen before its parent's. A second reading has both; however long it takes to come.</summary>
    private bool IsDoubtful(SeenLease seen) =>
        settings.ParentsFirst && lineage.LacksParent(seen.Row)
        && (now - seen.FirstSeen < settings.SettleTime || view.ReadingBegan <= seen.FirstSeen);

    /// <summary>Whether a lease is being handed to this worker.</summary>
    private bool IsComing(SeenLease seen) =>
        seen.Row.Owner == settings.Worker && seen.Row.YieldingOwner is not null && !seen.Row.IsFinished;

    private bool ShouldTake(SeenLease seen, string? target)
    {
        var row = seen.Row;
        if (row.Owner == settings.Worker)
        {
            if (seen.FreeSince is not null)
                return true;
            // One that is still being handed over is taken when its holder takes too long.
            return row.YieldingOwner is null
                ? SameId.MayTakeAtOnce(seen)
                : now - seen.OwnersSince >= settings.HandoffTimeout;
        }

        // Who cannot read the table finds every lease silent, and would add a refused write for each to its load.
        if (row.Holder is not null && view.ReadingBegan < now - settings.RenewAfter)
            return false;
        if (seen.FreeSince is not { } free)
            return false;
        // Others would see the child only at their next reading. If it is meant for one of them, that one asks for it.
        if (seen is { IsOwnChild: true, HasChanged: false, Row.Holder: null } && settings.MaxLeases == int.MaxValue)
            return true;
        var settled = now - view.LastJoin >= settings.FreeSettleTime || now - free >= settings.FreeSettleTime * 2;
        return settled && now - free >= settings.FallbackAfter * Rank(target);
    }

    private bool ShouldAsk(SeenLease seen, string? target) =>
        target == settings.Worker
        && seen.Row.Owner != settings.Worker
        && seen.Row.YieldingOwner is null
        && seen.FreeSince is null
        && !lineage.IsDraining(seen.Row)
        && (now - view.LastJoin >= settings.SettleTime || !view.Stays(seen.Row.Owner!, now));

    /// <summary>How many workers a free lease is left to before this one takes it: 0 when it is meant for this one.
    /// Nothing is left to workers of the Java KCL, which look for free leases once in two leases' time.</summary>
    private int Rank(string? target)
    {
        if (target == settings.Worker)
            return 0;
        var mine = planned.GetValueOrDefault(settings.Worker);
        var rank = target is not null && view.IsForeign(target) ? 0 : 1;
        foreach (var worker in candidates)
        {
            var count = planned.GetValueOrDefault(worker);
            if (worker != target && worker != settings.Worker && !view.IsForeign(worker)
                && (count < mine || (count == mine && string.CompareOrdinal(worker, settings.Worker) < 0)))
                rank++;
        }

        return rank;
    }

    /// <summary>The assignment of what is shared out. A worker that has let a lease fall silent gets none meanwhile:
    /// it may be dead, and its others are about to fall silent as well.</summary>
    private SortedDictionary<string, string> Plan()
    {
        var silent = view.Rows.Values
            .Where(static seen => seen.FreeSince is not null && !seen.Row.IsFinished)
            .Select(static seen => seen.Row.Holder).OfType<string>()
            .Where(holder => holder != settings.Worker)
            .ToHashSet(StringComparer.Ordinal);
        candidates = [.. staying.Where(worker => !silent.Contains(worker))];
        var items = new List<ShareItem>();
        var draining = new List<string>();
        foreach (var (key, seen) in view.Rows)
        {
            if (!lineage.IsReady(seen.Row, settings.ParentsFirst))
                continue;
            var owner = seen.FreeSince is null || seen.Row.Owner == settings.Worker ? seen.Row.Owner : null;
            if (owner is not null && silent.Contains(owner))
                continue;
            if (owner is not null && !staying.Contains(owner))
                owner = null;
            if (!lineage.IsDraining(seen.Row))
                items.Add(new ShareItem(key, owner, seen.Row.YieldingOwner is not null));
            else if (owner is null)
                draining.Add(key);
        }

        var plan = LeaseShares.Plan(items, candidates, candidates.ConvertAll(view.CapOf));
        planned = plan.Values.CountBy(static worker => worker).ToDictionary(StringComparer.Ordinal);
        foreach (var key in draining)
            plan[key] = candidates.MinBy(worker => planned.GetValueOrDefault(worker)) ?? settings.Worker;
        return plan;
    }
}
