using System.Globalization;
using Divvy.Simulation.Runs;

namespace Divvy.Simulation.Commands;

/// <summary>A seed to run, as a line of a file names it: <c>SEED</c> or <c>SEED --workload NAME</c>, and then any remark.
/// </summary>
/// <param name="Seed">The seed.</param>
/// <param name="Workload">Null: the command's option or the seed decides.</param>
internal readonly record struct SeedEntry(ulong Seed, WorkloadKind? Workload = null)
{
    private const string Option = "--workload";

    /// <summary>Returns null if the line begins with no seed, or names an unknown workload.</summary>
    public static SeedEntry? Parse(string line)
    {
        var words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (words.Length == 0 || !ulong.TryParse(words[0], NumberStyles.None, CultureInfo.InvariantCulture, out var seed))
            return null;
        if (words.ElementAtOrDefault(1) != Option)
            return new SeedEntry(seed);
        var name = words.ElementAtOrDefault(2)?.TrimEnd(':');
        return Enum.GetValues<WorkloadKind>()
            .Where(kind => kind.ToString().Equals(name, StringComparison.OrdinalIgnoreCase))
            .Select(kind => (SeedEntry?)new SeedEntry(seed, kind))
            .FirstOrDefault();
    }

    public override string ToString() => Workload is { } kind ? $"{Seed} {Option} {kind.ToString().ToLowerInvariant()}" : $"{Seed}";
}
