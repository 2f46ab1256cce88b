using Divvy.Coordination.Layout;

namespace Divvy.Coordination.Loads;

/// <summary>Whether a summary says something else than the one that is in the store. Pure.</summary>
internal static class LoadDifference
{
    /// <summary>What a load may have changed by, relative to what a session carries on average: half of what the
    /// planner tolerates would be seen.</summary>
    private const double Material = 0.04;

    public static bool IsMaterial(LoadRecord? before, LoadRecord? after)
    {
        if (before is null || after is null)
            return before is not null || after is not null;
        var old = Loads(before);
        var now = Loads(after);
        if (old.Keys.Any(key => key.Shard.Length == 0 && !now.ContainsKey(key)))
            return true;
        var requests = Material * now.Values.Sum(load => load.RequestsPerSecond) / 2 / after.Sessions.Count;
        var busy = Material * now.Values.Sum(load => load.Busy) / 2 / after.Sessions.Count;
        return old.Keys.Union(now.Keys).Any(key =>
        {
            var (was, isNow) = (old.GetValueOrDefault(key), now.GetValueOrDefault(key));
            return was is null != isNow is null && key.Shard.Length == 0
                || Math.Abs((was?.RequestsPerSecond ?? 0) - (isNow?.RequestsPerSecond ?? 0)) > requests
                || Math.Abs((was?.Busy ?? 0) - (isNow?.Busy ?? 0)) > busy;
        });
    }

    /// <summary>By session and shard; without a shard the session's total, so that the sum counts everything
    /// twice.</summary>
    private static Dictionary<(string Session, string Shard), ShardLoadRecord> Loads(LoadRecord record)
    {
        var loads = new Dictionary<(string, string), ShardLoadRecord>();
        foreach (var session in record.Sessions)
        {
            var (requests, busy) = (session.Others.RequestsPerSecond, session.Others.Busy);
            loads[(session.Session, "(others)")] = session.Others;
            foreach (var (shard, load) in session.Heaviest ?? new Dictionary<string, ShardLoadRecord>())
            {
                loads[(session.Session, shard)] = load;
                (requests, busy) = (requests + load.RequestsPerSecond, busy + load.Busy);
            }
            loads[(session.Session, "")] = new ShardLoadRecord(requests, busy);
        }
        foreach (var (instance, load) in record.MovedTo ?? new Dictionary<string, ShardLoadRecord>())
            loads[(instance, "(moved)")] = load;
        return loads;
    }
}
