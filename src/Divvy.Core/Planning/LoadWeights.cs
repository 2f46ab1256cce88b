namespace Divvy.Core.Planning;

/// <summary>What each shard weighs, as a part of the whole, from several metrics at once.</summary>
/// <remarks>Each metric counts by its share of the whole, so that their units do not matter, by its weight in the
/// policy, and the less the less there is of it. An idle shard weighs a little, too: it takes memory, and may be asked
/// for something soon. That little is fixed, so it is next to nothing where there is load; where there is hardly any it
/// is all that counts, and a shard that one person clicks at is not hot.</remarks>
internal static class LoadWeights
{
    /// <summary>As many seconds' requests are in a smoothed load: twice its time constant, at a half-life of
    /// 3 s.</summary>
    private const double CountedSeconds = 8.7;

    /// <summary>So much of each metric on one instance weighs as much as all its shards do when idle.</summary>
    private static readonly ShardDemand idleInstance = new(PlannerPolicy.IdleRequests, PlannerPolicy.IdleBusy)
    {
        StoredMiB = PlannerPolicy.IdleStoredMiB,
        Reported = PlannerPolicy.IdleReported,
    };

    /// <summary>By shard; null: nothing is known of loads.</summary>
    public static double[]? Of(PlannerPolicy policy, PlanningShard[] shards, int instances) =>
        Of(policy, WithoutChance(Array.ConvertAll(shards, shard => shard.Demand)), instances);

    /// <param name="policy">The weights of the metrics.</param>
    /// <param name="demands">By shard.</param>
    /// <param name="instances">How many take shards; null: idle shards weigh nothing.</param>
    public static double[]? Of(PlannerPolicy policy, ShardDemand[] demands, int? instances)
    {
        var total = default(ShardDemand);
        foreach (var demand in demands) total += demand;
        var little = idleInstance * Math.Max(1, instances ?? 1);
        // By its share of the whole, its weight, and how much of it there is: next to nothing is mostly chance.
        var byRequests = policy.RequestWeight / (total.Requests + little.Requests);
        var byBusy = policy.BusyWeight / (total.Busy + little.Busy);
        var meanWeight = (policy.RequestWeight + policy.BusyWeight) / 2;
        var byStored = meanWeight / (total.StoredMiB + little.StoredMiB);
        var byReported = meanWeight / (total.Reported + little.Reported);
        var all = Weigh(total);
        if (all <= 0) return null;
        var traffic = Math.Max(total.Requests / little.Requests, total.Busy / little.Busy);
        var standing = Math.Max(total.StoredMiB / little.StoredMiB, total.Reported / little.Reported);
        var idle = instances is null ? 0 : 1 / Math.Max(traffic, standing) / demands.Length;
        return Array.ConvertAll(demands, demand => idle + (Weigh(demand) / all));

        double Weigh(ShardDemand demand) => (byRequests * demand.Requests) + (byBusy * demand.Busy)
            + (byStored * demand.StoredMiB) + (byReported * demand.Reported);
    }

    /// <summary>Takes away what is chance in the differences between shards. Where each is asked for twice a second,
    /// they differ by a quarter although they are alike, and instances by more than the tolerance.</summary>
    /// <remarks>Requests that come at random differ by the square root of their number; what shards differ by beyond
    /// that is theirs. All are moved towards the mean by the rest (James and Stein).</remarks>
    private static ShardDemand[] WithoutChance(ShardDemand[] demands)
    {
        if (demands.Length == 0) return demands;
        var mean = default(ShardDemand);
        foreach (var demand in demands) mean += demand * (1.0 / demands.Length);
        if (mean.Requests <= 0) return demands;
        var (requests, busy) = (0.0, 0.0);
        foreach (var demand in demands)
        {
            requests += Math.Pow(demand.Requests - mean.Requests, 2) / demands.Length;
            busy += Math.Pow(demand.Busy - mean.Busy, 2) / demands.Length;
        }
        var chance = 1 / (mean.Requests * CountedSeconds);
        var ofRequests = Own(requests, mean.Requests, chance);
        // Their times differ as well: by their mean, if nothing else is known.
        var ofBusy = Own(busy, mean.Busy, 2 * chance);
        return Array.ConvertAll(demands, demand => demand with
        {
            Requests = mean.Requests + (ofRequests * (demand.Requests - mean.Requests)),
            Busy = mean.Busy + (ofBusy * (demand.Busy - mean.Busy)),
        });
    }

    /// <summary>Which part of the variance is no chance.</summary>
    private static double Own(double variance, double mean, double chance) =>
        variance <= 0 ? 0 : Math.Clamp(1 - (chance * mean * mean / variance), 0, 1);
}
