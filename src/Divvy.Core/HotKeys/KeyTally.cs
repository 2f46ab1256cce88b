using System.Runtime.InteropServices;

namespace Divvy.Core.HotKeys;

/// <summary>Adds up the windows of the processors of a machine: one report of them all. The windows share their
/// secret, so that a key is in the same bucket everywhere. Used once. Not thread-safe.</summary>
/// <remarks>What a table does not hold of a key may still have been: up to the weight of the lightest key in the
/// bucket. That counts for the key, and is part of its error, as a newcomer's does. So keys are compared fairly, and
/// the bounds hold for the sum.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class KeyTally
{
    private readonly Dictionary<Name, Sum> keys = [];
    private long[] floors = [];
    private long total;
    private long totalCost;
    private long coveredMs;
    private int oneIn = 1;

    /// <summary>The report of all windows added so far.</summary>
    /// <param name="top">How many keys to list by count; a quarter as many are listed for their cost. The others are
    /// only summed up.</param>
    public KeyReport Report(int top)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(top, 1);
        var byCount = KeyReport.Sorted(keys.Select(found => CountOf(found.Key, found.Value)));
        var listed = byCount.Take(top);
        var unlisted = byCount.Length > top ? byCount[top].Count : 0;
        if (byCount.Length > top && totalCost > 0)
        {
            var costly = byCount.Skip(top).Where(key => key.Cost > 0).OrderByDescending(key => key.Cost);
            listed = listed.Concat(costly.Take((top + 3) / 4));
        }

        return new KeyReport(coveredMs / 1_000.0, total, totalCost, KeyReport.Sorted(listed))
        {
            Unlisted = floors.Append(unlisted).Max(),
            OneIn = oneIn,
        };
    }

    internal void Cover(long milliseconds) => coveredMs = Math.Max(coveredMs, Math.Max(1, milliseconds));

    internal void Add(KeyEpoch epoch)
    {
        total += epoch.Total;
        totalCost += epoch.TotalCost;
        oneIn = Math.Max(oneIn, epoch.OneIn);
        var table = epoch.ByCount;
        if (floors.Length == 0) floors = new long[table.Buckets];
        for (var bucket = 0; bucket < table.Buckets; bucket++)
        {
            var floor = table.FloorOf(bucket);
            floors[bucket] += floor;
            for (var way = 0; way < KeyTable.Ways; way++)
            {
                if (table.At(bucket * KeyTable.Ways + way) is not { } key) continue;
                ref var sum = ref SumOf(key, bucket);
                sum.Count += key.Weight;
                sum.Error += key.Error;
                sum.FloorsWhereHeld += floor;
                sum.CostSeen += key.Other;
            }
        }

        if (epoch.ByCost is { } byCost) AddCosts(byCost);
    }

    private void AddCosts(KeyTable table)
    {
        for (var place = 0; place < table.Buckets * KeyTable.Ways; place++)
        {
            if (table.At(place) is not { } key) continue;
            ref var sum = ref SumOf(key, place / KeyTable.Ways);
            sum.Cost += key.Weight - key.Error;
            sum.CountSeen += key.Other;
        }
    }

    private ref Sum SumOf(in WeighedKey key, int bucket)
    {
        ref var sum = ref CollectionsMarshal.GetValueRefOrAddDefault(keys, new Name(key.Key, key.Hash), out _);
        sum.Bucket = bucket;
        return ref sum;
    }

    private KeyCount CountOf(Name name, in Sum sum)
    {
        var elsewhere = floors[sum.Bucket] - sum.FloorsWhereHeld;
        var atLeast = Math.Max(sum.Count - sum.Error, sum.CountSeen);
        var count = Math.Max(sum.Count + elsewhere, atLeast);
        return new KeyCount(name.Key, name.Hash, count, count - atLeast, Math.Max(sum.Cost, sum.CostSeen));
    }

    private record struct Sum
    {
        public int Bucket;

        /// <summary>By the tables that rank by count.</summary>
        public long Count;
        public long Error;
        public long FloorsWhereHeld;
        public long CostSeen;

        /// <summary>By the tables that rank by cost.</summary>
        public long Cost;
        public long CountSeen;
    }

    private readonly record struct Name(string Key, ulong Hash)
    {
        public bool Equals(Name other) => Hash == other.Hash && Key == other.Key;

        public override int GetHashCode() => (int)(Hash ^ (Hash >> 32));
    }
}
