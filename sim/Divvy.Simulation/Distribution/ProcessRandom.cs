using Divvy.Simulation.World;

namespace Divvy.Simulation.Distribution;

/// <summary>The random numbers of a process, seeded by its name and incarnation.</summary>
internal static class ProcessRandom
{
    public static Random Of(SimProcess process) =>
        new((int)(process.World.Fork($"{process.Name} {process.Incarnation}").Next() >> 33));

    /// <summary>Stands in for the system's source of keys.</summary>
    public static Func<int, byte[]> KeysOf(SimProcess process)
    {
        var random = process.World.Fork($"keys of {process.Name} {process.Incarnation}");
        return count => [.. Enumerable.Range(0, count).Select(_ => (byte)random.Next())];
    }
}
