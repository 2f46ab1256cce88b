namespace Divvy.Core.Streams;

/// <summary>The maximum number of leases per worker, recomputed whenever workers or leases change. A fixed number
/// either leaves shards without an owner (4 workers with 6 leases each for 30 shards) or lets the first workers hold
/// all of them. Rounding down also leaves shards unowned (3 workers with 6 each for 20 shards).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class LeaseCap
{
    /// <summary><c>min(max, ceil(unfinished / workers))</c>, at least 1.</summary>
    /// <param name="max">What was configured.</param>
    /// <param name="unfinished">Leases that count: draining parents do not.</param>
    /// <param name="workers">The number of live workers, at least one.</param>
    public static int Of(int max, int unfinished, int workers) =>
        Math.Max(1, Math.Min(max, (unfinished + workers - 1) / workers));

    /// <summary>The number of leases held above the cap. Every lease gets an owner regardless of the cap, and the
    /// excess is distributed evenly. A value above zero means that more workers are needed.</summary>
    public static int Overload(int max, int unfinished, int workers) =>
        Math.Max(0, unfinished - (int)Math.Min(unfinished, (long)Of(max, unfinished, workers) * workers));
}
