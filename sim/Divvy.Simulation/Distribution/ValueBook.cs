using Divvy.Core.Identity;
using Divvy.Simulation.Runs;

namespace Divvy.Simulation.Distribution;

/// <summary>What all instances keep of values, as in a database, and whether readers get what was written. Each key is
/// written with growing numbers, so an older value shows.</summary>
internal sealed class ValueBook(RunReport report)
{
    private readonly Dictionary<string, long> stored = new(StringComparer.Ordinal);

    /// <summary>Of each key the newest value that a writer was told is there, or that a reader got.</summary>
    private readonly Dictionary<string, long> known = new(StringComparer.Ordinal);

    private readonly Dictionary<string, long> written = new(StringComparer.Ordinal);

    /// <summary>Of each key the newest generation that has read it.</summary>
    private readonly Dictionary<string, long> fences = new(StringComparer.Ordinal);

    /// <summary>The number that the next writer of a key writes.</summary>
    public long Next(string key) => written[key] = written.GetValueOrDefault(key) + 1;

    public long Stored(string key, Generation reader)
    {
        fences[key] = Math.Max(fences.GetValueOrDefault(key), reader.Value);
        return stored.GetValueOrDefault(key);
    }

    /// <summary>Refuses a former owner that wakes up inside a write, as the contract asks of every database.</summary>
    public void Store(string key, long value, Generation writer)
    {
        if (writer.Value >= fences.GetValueOrDefault(key))
            stored[key] = Math.Max(Stored(key, writer), value);
    }

    /// <summary>A writer was told that his value is there.</summary>
    public void Acknowledged(string key, long value) => known[key] = Math.Max(Floor(key), value);

    /// <summary>What whoever begins to read now must get at least.</summary>
    public long Floor(string key) => known.GetValueOrDefault(key);

    public void Read(string gateway, string key, long floor, long value, bool fromMemory)
    {
        report.Count(fromMemory ? "reads from a gateway's memory" : "reads through a gateway");
        if (value < floor)
        {
            report.Violated(
                "no stale reads",
                $"{gateway} answered {key} with {value}{(fromMemory ? " from memory" : "")}, after {floor} was known");
        }
        Acknowledged(key, value);
    }
}
