namespace Divvy.Soak;

/// <summary>Chooses the seed of each round. What the nodes hold follows the load, which differs much between scripts. So the
/// seeds repeat, and both periods that <see cref="ResourceHistory"/> compares begin with the first.</summary>
public sealed class SeedCycle(ulong first)
{
    private long cycle;
    private ulong used;

    public ulong Next(TimeSpan at)
    {
        var current = at.Ticks / ResourceHistory.ComparedAfter.Ticks;
        if (current != cycle)
            used = 0;
        cycle = current;
        return first + used++;
    }
}
