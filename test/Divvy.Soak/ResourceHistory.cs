namespace Divvy.Soak;

/// <summary>The resources of a soak over time, and whether they have leveled off.</summary>
public sealed class ResourceHistory
{
    /// <summary>A log grows by whole segments until a snapshot replaces it, which can take an hour. So the nodes' files
    /// have a limit, and no level.</summary>
    public const string Files = "files, MB";

    /// <summary>Three nodes with segments of 16 MB: 64 MiB can touch six of them, and one more is prepared.</summary>
    private const double MaxFiles = 3 * 7 * 16;

    private const double MaxGrowth = 0.1;
    private const int MinutesInRow = 10;

    /// <summary>Values pile up until their retentions have passed.</summary>
    private static readonly TimeSpan warmUp = TimeSpan.FromHours(1);

    /// <summary>Restarts make single samples differ, so medians of this period are compared.</summary>
    private static readonly TimeSpan window = TimeSpan.FromMinutes(20);

    private readonly List<Sample> samples = [];

    /// <summary>When the first compared period begins. In a run of two hours, the second begins as much later.</summary>
    public static TimeSpan ComparedAfter => warmUp - (window / 2);

    private IEnumerable<string> Names => samples.Take(1).SelectMany(sample => sample.Values.Keys);

    private bool IsLongEnough => samples is [.., var last] && last.At >= (2 * warmUp) - (window / 2);

    public void Add(TimeSpan at, IReadOnlyDictionary<string, double> values) => samples.Add(new(at, values));

    /// <summary>Describes each resource that has grown too much.</summary>
    public List<string> FindGrowth() => [.. FindGrowthSinceWarmUp(), .. FindLargeFiles()];

    public override string ToString()
    {
        List<string> lines = [$"{"from minute",11}{string.Concat(Names.Select(name => $"{name,15}"))}"];
        foreach (var row in samples.GroupBy(sample => (int)sample.At.TotalMinutes / MinutesInRow * MinutesInRow))
            lines.Add($"{row.Key,11}{string.Concat(Names.Select(name => $"{Median([.. row], name),15:F0}"))}");
        if (!IsLongEnough)
            lines.Add("Growth is judged only in a run of two hours.");
        return string.Join('\n', lines);
    }

    private static double Median(List<Sample> some, string name) =>
        some.Select(sample => sample.Values[name]).Order().ElementAt(some.Count / 2);

    private List<string> FindLargeFiles()
    {
        var peak = samples.Select(sample => sample.Values.GetValueOrDefault(Files)).DefaultIfEmpty().Max();
        return peak > MaxFiles ? [$"FAILED: {Files}: {peak:F0}, which is above the limit of {MaxFiles}."] : [];
    }

    private List<string> FindGrowthSinceWarmUp()
    {
        if (!IsLongEnough)
            return [];
        var early = samples.FindAll(sample => (sample.At - warmUp).Duration() <= window / 2);
        var late = samples.FindAll(sample => sample.At >= samples[^1].At - window);
        if (early.Count == 0)
            return ["FAILED: no resources were measured around the end of the first hour."];
        var medians = Names.Except([Files]).Select(name => (Name: name, Early: Median(early, name), Late: Median(late, name)));
        return [.. medians.Where(one => one.Late > one.Early * (1 + MaxGrowth))
            .Select(one => $"FAILED: {one.Name}: {one.Early:F0} after the first hour, and {one.Late:F0} at the end.")];
    }

    private sealed record Sample(TimeSpan At, IReadOnlyDictionary<string, double> Values);
}
