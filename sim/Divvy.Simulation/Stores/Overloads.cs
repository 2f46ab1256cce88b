using Divvy.Simulation.World;

namespace Divvy.Simulation.Stores;

/// <summary>In a quarter of the runs each machine is oversubscribed for a while. Its member then waits longer for the
/// others, and extends sessions if it leads.</summary>
internal sealed class Overloads
{
    private static readonly TimeSpan extendedTtl = TimeSpan.FromSeconds(12);

    private readonly SimWorld world;
    private readonly Dictionary<string, (TimeSpan From, TimeSpan Until)> periods = [];

    public Overloads(SimWorld world, string name, IEnumerable<string> machines)
    {
        this.world = world;
        var random = world.Fork(name);
        foreach (var machine in random.Chance(0.25) ? machines : [])
        {
            var from = TimeSpan.FromSeconds(random.Below(10));
            periods[machine] = (from, from + TimeSpan.FromSeconds(random.Between(5, 20)));
        }
    }

    /// <summary>How much of an extension a session can have left at some time (R33).</summary>
    public TimeSpan ExtensionLeftAt(TimeSpan time) => periods.Values
        .Where(period => period.From <= time)
        .Select(period => time < period.Until ? extendedTtl : period.Until + extendedTtl - time)
        .Append(TimeSpan.Zero)
        .Max();

    public TimeSpan ExpectedPause(string machine)
    {
        var (from, until) = periods.GetValueOrDefault(machine);
        return world.Now >= from && world.Now < until ? TimeSpan.FromSeconds(2) : TimeSpan.Zero;
    }
}
