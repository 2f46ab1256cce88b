using System.Collections.Concurrent;
using System.Collections.Frozen;
using Divvy.Client.HotKeys;
using Divvy.Client.Routing;
using Divvy.Core.HotKeys;
using Divvy.Core.Identity;
using Microsoft.Extensions.Logging;

namespace Divvy.Gateway.Heat;

/// <summary>Sees which keys are hot, four times a second, and says so to whoever asks for one. Thread-safe.</summary>
/// <remarks>It counts demand, which comes before the cache: a key that the cache has cooled for its owner is as hot as
/// before, and stays cached until nobody asks for it any more.</remarks>
internal sealed class HeatWatch : IDisposable
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly ShardRouter router;
    private readonly TimeProvider time;
    private readonly ILogger logger;
    private readonly KeyMeter meter;
    private readonly HotKeyJudge judge;
    private readonly double leastPerSecond;
    private readonly ConcurrentDictionary<string, bool> left = new(StringComparer.Ordinal);
    private readonly ITimer timer;
    private readonly Lock gate = new();
    private FrozenDictionary<ulong, HotKey> hot = FrozenDictionary<ulong, HotKey>.Empty;
    private IReadOnlyDictionary<ShardId, ShardRate> rates = new Dictionary<ShardId, ShardRate>();

    public HeatWatch(ShardRouter router, HotKeyPolicy policy, TimeProvider time, ILogger logger)
    {
        (this.router, this.time, this.logger) = (router, time, logger);
        // Short enough to show in a second what has begun.
        meter = new KeyMeter(new KeyMeterOptions { Window = TimeSpan.FromSeconds(2) }, time);
        judge = new HotKeyJudge(policy);
        leastPerSecond = policy.PerSecond;
        timer = time.CreateTimer(_ => Look(), null, Interval, Interval);
    }

    public ShardTraffic Traffic { get; } = new();

    /// <summary>Those that are hot now, the most wanted first.</summary>
    public IReadOnlyList<HotKey> Keys =>
        [.. Volatile.Read(ref hot).Values.OrderByDescending(key => key.Verdict.PerSecond)];

    public IReadOnlyDictionary<ShardId, ShardRate> Rates => Volatile.Read(ref rates);

    public void Count(string key, ulong hash) => meter.Record(key, hash);

    /// <summary>The key, if it is hot.</summary>
    public HotKey? Find(ulong hash) => Volatile.Read(ref hot).GetValueOrDefault(hash);

    /// <summary>Whether something is done about a key when it is hot. An operator may say no.</summary>
    public bool MayCool(HotKey key) => left.IsEmpty || !left.ContainsKey(key.Verdict.Key);

    public void SetCooling(string key, bool isWanted)
    {
        if (isWanted)
            left.TryRemove(key, out _);
        else
            left[key] = true;
    }

    /// <summary>One look. Runs by itself.</summary>
    public void Look()
    {
        lock (gate)
        {
            var seconds = time.GetTimestamp() / (double)time.TimestampFrequency;
            var now = Traffic.Measure(seconds).ToDictionary();
            Volatile.Write(ref rates, now);
            var demand = meter.Read();
            // Where no key is asked for much, nothing is hot, and thousands of shards need not be looked at.
            var least = leastPerSecond * demand.WindowSeconds;
            if (hot.Count == 0 && (demand.Top is not [var first, ..] || first.Count < least))
                return;
            var shards = from route in router.Table.Entries
                         select new ShardDemand(
                             route.Shard.Value, route.Range.Start, route.Range.End,
                             now.GetValueOrDefault(route.Shard).Demand, 0);
            var verdicts = judge.Step((long)(seconds * 1_000), demand, [.. shards]);
            if (verdicts.IsEmpty && hot.Count == 0)
                return;
            var before = hot;
            var distinct = verdicts.DistinctBy(verdict => verdict.Hash);
            Volatile.Write(ref hot, distinct.ToFrozenDictionary(verdict => verdict.Hash, Keep));
            Report(before);
        }
    }

    public void Dispose() => timer.Dispose();

    private void Report(FrozenDictionary<ulong, HotKey> before)
    {
        foreach (var (hash, key) in hot)
        {
            if (!before.ContainsKey(hash))
                logger.KeyIsHot(key.Verdict.Key, router.Namespace, key.Verdict.Reason);
        }
        foreach (var (hash, key) in before)
        {
            if (!hot.ContainsKey(hash))
            {
                logger.KeyHasCooled(
                    key.Verdict.Key, router.Namespace, time.GetUtcNow() - key.Since, key.Loads, key.Reads);
            }
        }
    }

    private HotKey Keep(HotKeyVerdict verdict)
    {
        if (Find(verdict.Hash) is not { } known)
            return new HotKey(verdict, time.GetUtcNow());
        known.Verdict = verdict;
        return known;
    }
}
