using Divvy.Coordination.Layout;
using Divvy.Coordination.Timing;
using Divvy.Core.Identity;
using Divvy.Core.Planning;
using Divvy.Rpc.Sharding;

namespace Divvy.Coordination.Loads;

/// <summary>The loads that sessions report to this server. Thread-safe.</summary>
internal sealed class LoadRegistry(TimeProvider time)
{
    /// <summary>Shards that a summary names.</summary>
    public const int MaxNamed = 256;

    /// <summary>Of those, how many with where in their range the load falls.</summary>
    public const int MaxWithParts = 32;

    /// <summary>After this a session that was open reports nothing because there is nothing.</summary>
    private const long SilentMs = 2_000;

    private readonly Lock gate = new();
    private readonly MonotonicClock clock = new(time);
    private readonly SortedDictionary<string, Dictionary<SessionRef, Entry>> spaces = new(StringComparer.Ordinal);

    /// <summary>The namespaces with loads.</summary>
    public IReadOnlyList<string> Spaces
    {
        get
        {
            lock (gate)
                return [.. spaces.Keys];
        }
    }

    /// <summary>A stream of the session begins here.</summary>
    /// <param name="space">Its namespace.</param>
    /// <param name="session">The session.</param>
    /// <param name="isNew">It did not exist before.</param>
    public void Begin(string space, SessionRef session, bool isNew)
    {
        lock (gate)
        {
            if (!spaces.TryGetValue(space, out var sessions))
                spaces[space] = sessions = [];
            sessions[session] = new Entry(new SessionLoads(isNew, clock.NowMs));
        }
    }

    /// <summary>The stream has ended: what the session did fades.</summary>
    public void End(string space, SessionRef session)
    {
        lock (gate)
        {
            if (Find(space, session) is { } entry)
                entry.IsOpen = false;
        }
    }

    public void Beat(string space, SessionRef session, Heartbeat heartbeat)
    {
        lock (gate)
        {
            if (Find(space, session) is not { } entry)
                return;
            entry.Loads.Heartbeat = heartbeat.Number;
            // An instance of an older version reports with its heartbeats alone, and nothing when there is nothing.
            if (heartbeat.Load.Count > 0 || entry.Loads.SilentForMs(clock.NowMs) >= SilentMs)
                entry.Loads.Report(heartbeat.Load, clock.NowMs);
        }
    }

    public void Report(string space, SessionRef session, IEnumerable<ShardLoad> loads)
    {
        lock (gate)
            Find(space, session)?.Loads.Report(loads, clock.NowMs);
    }

    /// <summary>What there is to tell of a namespace; null: nothing.</summary>
    public LoadRecord? Summarize(string space)
    {
        lock (gate)
        {
            if (!spaces.TryGetValue(space, out var sessions))
                return null;
            Fade(sessions);
            if (sessions.Count == 0)
                spaces.Remove(space);
            var nowMs = clock.NowMs;
            var named = sessions.SelectMany(
                    session => session.Value.Loads.Shards.Select(shard => (session.Key, shard.Key, shard.Value.Demand)))
                .OrderByDescending(shard => shard.Demand.Requests).ThenByDescending(shard => shard.Demand.Busy)
                .ThenBy(shard => shard.Item2, StringComparer.Ordinal)
                .Take(MaxNamed).Index()
                .ToDictionary(shard => (shard.Item.Item1, shard.Item.Item2), shard => shard.Index);
            var records = sessions.Where(session => session.Value.Loads.Shards.Count > 0)
                .OrderBy(session => session.Key)
                .Select(session => Summarize(session.Key, session.Value.Loads, named, nowMs)).ToList();
            return records.Count > 0 ? new LoadRecord { Sessions = records } : null;
        }
    }

    private static SessionLoadRecord Summarize(
        SessionRef session, SessionLoads loads, Dictionary<(SessionRef, string), int> named, long nowMs)
    {
        var heaviest = new SortedDictionary<string, ShardLoadRecord>(StringComparer.Ordinal);
        var (others, count) = (default(ShardDemand), 0);
        foreach (var (shard, load) in loads.Shards)
        {
            var demand = loads.DemandAt(shard, nowMs);
            if (named.TryGetValue((session, shard), out var rank))
            {
                var parts = rank < MaxWithParts ? Percent(load.Parts) : null;
                heaviest[shard] = ToRecord(demand) with { Parts = parts };
            }
            else
            {
                (others, count) = (others + demand, count + 1);
            }
        }
        return new SessionLoadRecord
        {
            Instance = session.Instance.Value,
            Session = session.Session.ToString(),
            Heartbeat = (long)loads.Heartbeat,
            Heaviest = heaviest.Count > 0 ? heaviest : null,
            Others = ToRecord(others),
            OtherShards = count,
        };
    }

    private static ShardLoadRecord ToRecord(ShardDemand demand) =>
        new(Math.Round(demand.Requests, 2), Math.Round(demand.Busy, 3));

    private static int[]? Percent(double[] parts)
    {
        var total = parts.Sum();
        return total > 0 ? Array.ConvertAll(parts, part => (int)Math.Round(100 * part / total)) : null;
    }

    /// <summary>Sessions whose stream is not here any more, or that say nothing because nothing happens.</summary>
    private void Fade(Dictionary<SessionRef, Entry> sessions)
    {
        var nowMs = clock.NowMs;
        foreach (var (session, entry) in sessions.ToList())
        {
            if (entry.Loads.SilentForMs(nowMs) >= SilentMs)
                entry.Loads.Report([], nowMs);
            if (!entry.IsOpen && entry.Loads.Shards.Count == 0)
                sessions.Remove(session);
        }
    }

    private Entry? Find(string space, SessionRef session) =>
        spaces.TryGetValue(space, out var sessions) ? sessions.GetValueOrDefault(session) : null;

    private sealed class Entry(SessionLoads loads)
    {
        public SessionLoads Loads { get; } = loads;

        public bool IsOpen { get; set; } = true;
    }
}
