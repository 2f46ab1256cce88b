namespace Divvy.Soak;

/// <summary>The resources of a soak over time, and whether they have leveled off.</summary>
public sealed class ResourceHistory
{
    /// <summary>A log grows by whole segments until a snapshot replaces it, which can take an hour. So the nodes' files
    /// have a limit, and no level.</summary>
    public const string Files = "files, MB";

    public const string LogEntries = "log entries";
    public const string Store = "store, kB";
    public const string Values = "stored values";

    /// <summary>Three nodes with segments of 16 MB: 64 MiB can touch six of them, and one more is prepared.</summary>
    private const double MaxFiles = 3 * 7 * 16;

    /// <summary>The audit log keeps 10,000 entries, and the event log 1,000. Both are trimmed in batches.</summary>
    private const double MaxLogEntries = 12_000;

    private const double MaxGrowth = 0.1;
    private const int MinutesInRow = 10;

    /// <summary>Values pile up until their retentions have passed.</summary>
    private static readonly TimeSpan warmUp = TimeSpan.FromHours(1);

    /// <summary>Restarts make single samples differ, so medians of this period are compared.</summary>
    private static readonly TimeSpan window = TimeSpan.FromMinutes(20);

    /// <summary>These triple and fall back within a few rounds, which hides a growth of a tenth. So their growth is
    /// measured between two rests.</summary>
    private static readonly string[] measuredAtRest = [Store, Values];

    private readonly List<Sample> samples = [];
    private readonly List<Sample> rests = [];

    /// <summary>When the first compared period begins. In a run of two hours, the second begins as much later.</summary>
    public static TimeSpan ComparedAfter => warmUp - (window / 2);

    private IEnumerable<string> Names => samples.Take(1).SelectMany(sample => sample.Values.Keys);

    private bool IsLongEnough => rests.Count > 1;

    public void Add(TimeSpan at, IReadOnlyDictionary<string, double> values) => samples.Add(new(at, values));

    /// <summary>Whether to rest after a round: after the first hour of a run that is long enough, and at its end.</summary>
    public bool IsRestDue(TimeSpan at, TimeSpan duration) =>
        duration >= 2 * warmUp && at >= (rests.Count == 0 ? warmUp : duration);

    /// <summary>Records what is left when the load has stopped and every retention has passed.</summary>
    public void AddRest(TimeSpan at, IReadOnlyDictionary<string, double> values) => rests.Add(new(at, values));

    /// <summary>Describes each resource that has grown too much.</summary>
    public List<string> FindGrowth() => [.. FindGrowthSinceWarmUp(), .. FindExcess(Files, MaxFiles), .. FindExcess(LogEntries, MaxLogEntries)];

    public override string ToString()
    {
        List<string> lines = [$"{"from minute",11}{string.Concat(Names.Select(name => $"{name,15}"))}"];
        foreach (var row in samples.GroupBy(sample => (int)sample.At.TotalMinutes / MinutesInRow * MinutesInRow))
            lines.Add($"{row.Key,11}{string.Concat(Names.Select(name => $"{Median([.. row], name),15:F0}"))}");
        foreach (var rest in rests)
            lines.Add($"{$"rest at {rest.At.TotalMinutes:F0}",11}{string.Concat(Names.Select(name => $"{rest.Values[name],15:F0}"))}");
        if (!IsLongEnough)
            lines.Add("Growth is judged only in a run of two hours.");
        return string.Join('\n', lines);
    }

    private static double Median(List<Sample> some, string name) =>
        some.Select(sample => sample.Values[name]).Order().ElementAt(some.Count / 2);

    private List<string> FindExcess(string name, double limit)
    {
        var peak = samples.Select(sample => sample.Values.GetValueOrDefault(name)).DefaultIfEmpty().Max();
        return peak > limit ? [$"FAILED: {name}: {peak:F0}, which is above the limit of {limit}."] : [];
    }

    private List<string> FindGrowthSinceWarmUp()
    {
        if (!IsLongEnough)
            return [];
        var early = samples.FindAll(sample => (sample.At - warmUp).Duration() <= window / 2);
        var late = samples.FindAll(sample => sample.At >= samples[^1].At - window);
        if (early.Count == 0)
            return ["FAILED: no resources were measured around the end of the first hour."];
        var medians = Names.Except([Files, LogEntries, .. measuredAtRest])
            .Select(name => (Name: name, Early: Median(early, name), Late: Median(late, name)));
        var grown = medians.Where(one => one.Late > one.Early * (1 + MaxGrowth))
            .Select(one => $"FAILED: {one.Name}: {one.Early:F0} after the first hour, and {one.Late:F0} at the end.");
        return [.. grown, .. FindGrowthAtRest(early)];
    }

    /// <summary>Almost nothing is left at rest, so the allowed growth is a share of the level under load.</summary>
    private List<string> FindGrowthAtRest(List<Sample> early)
    {
        var levels = measuredAtRest.Select(name => (Name: name, Early: rests[0].Values[name], Late: rests[^1].Values[name], Loaded: Median(early, name)));
        return [.. levels.Where(one => one.Late - one.Early > one.Loaded * MaxGrowth)
            .Select(one => $"FAILED: {one.Name} at rest: {one.Early:F0} after the first hour, and {one.Late:F0} at the end. Under load: {one.Loaded:F0}.")];
    }

    private sealed record Sample(TimeSpan At, IReadOnlyDictionary<string, double> Values);
}
