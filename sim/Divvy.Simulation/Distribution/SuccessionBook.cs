using Divvy.Core.Assignment;
using Divvy.Core.Identity;
using Divvy.Core.Keys;
using Divvy.Simulation.Runs;

namespace Divvy.Simulation.Distribution;

/// <summary>Whether shards that go although their owner lives and was not told to stop have others in their place: of the
/// same keys, at the same owner, above their generations, in the same revision (R25).</summary>
internal sealed class SuccessionBook(RunReport report)
{
    private readonly List<ShardRecord> gone = [];
    private readonly List<ShardRecord> come = [];
    private readonly Dictionary<ShardId, Generation> heirs = [];

    /// <summary>Whether the shard took the place of others in this generation: its owner then has what they left.</summary>
    public bool IsHeir(ShardId shard, Generation generation) =>
        heirs.TryGetValue(shard, out var first) && first == generation;

    public void Gone(ShardRecord last) => gone.Add(last);

    public void Comes(ShardRecord first)
    {
        if (!first.Inherits)
            return;
        come.Add(first);
        heirs[first.Shard] = first.Generation;
    }

    /// <summary>An owner that fails to take a shard up, and is told to pass it on, lets go of the parents: the shard
    /// begins with what is stored, also if that move is called off.</summary>
    public void Changed(ShardRecord record)
    {
        if (record is { Phase: ShardPhase.Yielding, IsFailing: true })
            heirs.Remove(record.Shard);
    }

    /// <summary>A transaction is over.</summary>
    public void Commit(long revision)
    {
        if (gone.Count + come.Count == 0)
            return;
        report.Count("splits and merges");
        var names = string.Join(", ", gone.Select(record => record.Shard));
        if (Wrong() is { } wrong)
            report.Violated("closings", $"{names} gone at revision {revision}: {wrong}");
        gone.Clear();
        come.Clear();
    }

    private string? Wrong()
    {
        if (gone.Count == 0)
            return "others take the place of none";
        if (come.Count == 0)
            return $"{gone[0].Owner} lives and was not told to stop";
        var keys = gone.Count == 1 ? gone[0].Range : gone[0].Range.MergeWith(gone[^1].Range);
        HashRange[] ranges = [.. come.Select(record => record.Range)];
        if (keys?.IsPartitionedBy(ranges) != true)
            return $"their keys are not those of {string.Join(", ", ranges)}";
        if (come.Exists(record => record.Owner != gone[0].Owner) || gone.Exists(record => record.Owner != gone[0].Owner))
            return "another owner takes them up";
        return come.Min(record => record.Generation) > gone.Max(record => record.Generation)
            ? null
            : "the generations do not grow";
    }
}
