namespace Divvy.Core.HotKeys;

/// <summary>The demand on one shard, before any cache.</summary>
/// <param name="Shard">Its id.</param>
/// <param name="RangeStart">The first key hash that belongs to it.</param>
/// <param name="RangeEnd">The first that does not any more; 0: the end of the hash space.</param>
/// <param name="PerSecond">Requests a second, over the window of the report that it is judged with.</param>
/// <param name="Capacity">How many it can serve a second; 0: unknown.</param>
public sealed record ShardDemand(
    string Shard, ulong RangeStart, ulong RangeEnd, double PerSecond, double Capacity);
