using System.Globalization;

namespace Divvy.Core.HotKeys;

/// <summary>What a key means to its shard at one moment.</summary>
/// <param name="Key">The key.</param>
/// <param name="Hash">Its hash.</param>
/// <param name="Shard">Its shard.</param>
/// <param name="Share">The likely part of the shard's requests.</param>
/// <param name="CertainShare">The part that it has at least, at 99 % confidence.</param>
/// <param name="PerSecond">Requests a second.</param>
internal sealed record KeyHeat(
    string Key, ulong Hash, ShardDemand Shard, double Share, double CertainShare, double PerSecond)
{
    public static KeyHeat Of(KeyCount key, KeyReport report, ShardDemand shard)
    {
        var seconds = Math.Max(report.WindowSeconds, 0.001);
        // The two are measured apart, so a shard may seem to have less than its key.
        var ofShard = Math.Max(shard.PerSecond * seconds, key.Count);
        var certain = WilsonScore.LowerBound((key.Count - key.Error) / (double)report.OneIn, ofShard / report.OneIn);
        return new KeyHeat(key.Key, key.Hash, shard, key.Count / Math.Max(ofShard, 1), certain, key.Count / seconds);
    }

    /// <summary>How the key's requests compare to what makes a key heavy: 1 is the limit.</summary>
    public double Weight(HotKeyPolicy policy) =>
        PerSecond / (Shard.Capacity > 0 ? policy.CapacityShare * Shard.Capacity : policy.PerSecond);

    /// <summary>What there is to say of it, for people.</summary>
    public string Reason(ShardField field)
    {
        var culture = CultureInfo.InvariantCulture;
        var rates = string.Create(culture, $"{PerSecond:0.#} of {Math.Max(PerSecond, Shard.PerSecond):0.#} a second");
        var reason = string.Create(culture, $"{Share:P0} of shard {Shard.Shard}'s requests ({rates})");
        if (field.Count > 1 && field.Mean > 0)
        {
            reason += string.Create(culture, $", which gets {Shard.PerSecond / field.Mean:0.0} times the mean");
        }

        if (Shard.Capacity > 0)
        {
            reason += string.Create(culture, $"; the key needs {PerSecond / Shard.Capacity:P0} of its capacity");
        }

        return reason;
    }
}
