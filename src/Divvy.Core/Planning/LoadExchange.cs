namespace Divvy.Core.Planning;

/// <summary>Finds shards to exchange where none fits by itself: a heavy one leaves, lighter ones come back.</summary>
/// <param name="weights">By shard.</param>
internal sealed class LoadExchange(double[] weights)
{
    /// <summary>Heavier shards of an instance that are tried; lighter ones would have fitted by themselves.</summary>
    private const int MaxTried = 64;

    /// <summary>Shards that come back for one that leaves.</summary>
    private const int MaxReturned = 4;

    /// <summary>The shards, and what the giver is relieved of; 0: there are none.</summary>
    /// <param name="given">Shards of the instance that carries too much, the heaviest first.</param>
    /// <param name="returned">Shards of the other one, the heaviest first.</param>
    /// <param name="excess">What the first is to lose; more does no good.</param>
    /// <param name="space">What the other may gain.</param>
    public (int Given, List<int> Returned, double Relief) Find(
        List<int> given, List<int> returned, double excess, double space)
    {
        var best = (Given: -1, Returned: new List<int>(), Relief: 0.0);
        for (var g = 0; g < Math.Min(given.Count, MaxTried); g++)
        {
            var weight = weights[given[g]];
            if (weight <= best.Relief) break;
            var back = Return(returned, weight - space, weight - excess);
            var relief = back.Count == 0 ? 0 : Math.Min(excess, weight - back.Sum(s => weights[s]));
            var isFewer = relief > best.Relief * 0.999 && back.Count < best.Returned.Count;
            if (relief > best.Relief * 1.001 || isFewer) best = (given[g], back, relief);
        }
        return best;
    }

    /// <summary>Shards that weigh at least <paramref name="least"/> together, and about <paramref name="enough"/> if
    /// they can; none: there are not such.</summary>
    private List<int> Return(List<int> shards, double least, double enough)
    {
        var back = new List<int>();
        var (missing, wanted, from) = (least, Math.Max(least, enough), 0);
        while (missing > 0 && back.Count < MaxReturned && from < shards.Count)
        {
            // The heaviest that is not more than wanted; the last one may be a little more.
            var at = Math.Max(from, FirstAtMost(weights, shards, wanted));
            if (at > from && (at == shards.Count || back.Count == MaxReturned - 1 || weights[shards[at]] < missing / 2))
                at--;
            if (at >= shards.Count) break;
            back.Add(shards[at]);
            missing -= weights[shards[at]];
            wanted -= weights[shards[at]];
            from = at + 1;
        }
        return missing > 0 ? [] : back;
    }

    /// <summary>The first, and heaviest, shard that weighs no more than this.</summary>
    public static int FirstAtMost(double[] weights, List<int> shards, double weight)
    {
        var (low, high) = (0, shards.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (weights[shards[middle]] > weight) low = middle + 1;
            else high = middle;
        }
        return low;
    }
}
