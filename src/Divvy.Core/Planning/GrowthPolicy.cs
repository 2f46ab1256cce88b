using Divvy.Core.Identity;

namespace Divvy.Core.Planning;

/// <summary>Chooses the splits that take a namespace to a higher number of shards.</summary>
/// <remarks>Each additional shard is allotted to the range whose parts are then the widest. A range with several parts
/// is split in two at a boundary between them, and its children are allotted the same parts again. So the policy needs
/// no memory, and any controller continues what another one began.</remarks>
internal static class GrowthPolicy
{
    /// <summary>The splits to begin now. Owners take turns, so that their shard counts stay close.</summary>
    /// <param name="shards">All shards of the namespace.</param>
    /// <param name="target">The number of shards to reach.</param>
    /// <param name="budget">A split counts as one move.</param>
    /// <param name="moving">The owner of each shard that is moving or activating.</param>
    public static IReadOnlyList<PlannedSplit> Decide(
        IReadOnlyList<RangedShard> shards, int target, PlannerPolicy budget, IReadOnlyList<SessionRef> moving)
    {
        var parts = Allot(shards, target);
        var turns = moving.CountBy(owner => owner).ToDictionary();
        var splits = new List<(int Turn, PlannedSplit Split)>();
        var reason = FormattableString.Invariant($"split: the namespace grows to {target} shards");
        foreach (var i in Enumerable.Range(0, shards.Count).OrderByDescending(i => parts[i]))
        {
            if (parts[i] == 1 || shards[i].Owner is not { } owner)
                continue;
            var turn = turns.GetValueOrDefault(owner);
            if (turn >= budget.MaxMovesPerInstance)
                continue;
            turns[owner] = turn + 1;
            // A shard is named after its first hash, so a short boundary gives a short name.
            var boundary = Round(shards[i].Range.PartStart(parts[i] / 2, parts[i]), target);
            splits.Add((turn, new PlannedSplit(shards[i].Shard, boundary, reason)));
        }

        var room = budget.MaxMovesInFlight - moving.Count;
        return [.. splits.OrderBy(one => one.Turn).Take(room).Select(one => one.Split)];
    }

    /// <summary>By shard: into how many equal parts it is divided.</summary>
    private static int[] Allot(IReadOnlyList<RangedShard> shards, int target)
    {
        var parts = new int[shards.Count];
        var widest = new PriorityQueue<int, (double NegatedWidth, ulong Start)>();
        for (var i = 0; i < shards.Count; i++)
            AddPart(i);
        for (var count = shards.Count; count < target && widest.Count > 0; count++)
            AddPart(widest.Dequeue());
        return parts;

        void AddPart(int i)
        {
            parts[i]++;
            widest.Enqueue(i, (-(double)shards[i].Range.Width / parts[i], shards[i].Range.Start));
        }
    }

    /// <summary>Rounds down by less than a thousandth of the mean range.</summary>
    private static ulong Round(ulong hash, int target)
    {
        var bits = (int)ulong.Log2(ulong.MaxValue / (ulong)target) - 10;
        return hash >> bits << bits;
    }
}
