namespace Divvy.Core.Planning;

/// <summary>How zones change the shares of <see cref="PlacementStrategy.Balanced"/>.</summary>
/// <remarks>The loss of a zone interrupts all its shards at once, so no zone gets more than half of them. The other
/// zones take the difference, but each instance at most <see cref="MaxOverload"/> times its share by capacity: the
/// first instance of a new zone must not receive half of a large cluster. The others carry everything once the largest
/// zone is lost, so this never asks more of an instance than that loss does. Zones count only if every instance that
/// takes shards has one.</remarks>
internal static class ZoneShares
{
    /// <summary>What an instance carries after the loss of one of three equal zones.</summary>
    private const double MaxOverload = 1.5;

    /// <summary>By instance: the number of its zone; null: there are not several zones.</summary>
    public static int[]? Number(PlanningInstance[] instances, bool[] accepts)
    {
        var numbers = new Dictionary<string, int>(StringComparer.Ordinal);
        var zones = new int[instances.Length];
        for (var i = 0; i < instances.Length; i++)
        {
            if (!accepts[i]) continue;
            if (string.IsNullOrEmpty(instances[i].Zone)) return null;
            numbers.TryAdd(instances[i].Zone, numbers.Count);
            zones[i] = numbers[instances[i].Zone];
        }
        return numbers.Count > 1 ? zones : null;
    }

    /// <summary>Lowers the weights in a zone that has more than half of the capacity.</summary>
    public static void Limit(double[] weights, int[] zones, bool[] accepts)
    {
        var capacities = new double[zones.Length];
        for (var i = 0; i < zones.Length; i++)
        {
            if (accepts[i]) capacities[zones[i]] += weights[i];
        }
        var largest = Array.IndexOf(capacities, capacities.Max());
        var (inside, outside) = (capacities[largest], capacities.Where((_, zone) => zone != largest).Sum());
        if (inside <= outside) return;
        var allowed = Math.Max(outside, ((inside + outside) / MaxOverload) - outside);
        for (var i = 0; i < zones.Length; i++)
        {
            if (accepts[i] && zones[i] == largest) weights[i] *= allowed / inside;
        }
    }
}
