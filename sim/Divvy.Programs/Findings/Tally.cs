namespace Divvy.Programs.Findings;

/// <summary>Sums up the verdicts of many scripts: how much has run, and in how many entities each pair of features has met.</summary>
public sealed class Tally
{
    private readonly Dictionary<(Feature, Feature), int> meetings = PairsOf(Enum.GetValues<Feature>()).ToDictionary(pair => pair, _ => 0);
    private int scripts;
    private int cutShort;
    private long turns;
    private long parked;

    public long Programs { get; private set; }

    /// <summary>The pairs of features that have never met in one entity.</summary>
    public IReadOnlyList<string> MissingPairs => [.. meetings.Where(pair => pair.Value == 0).Select(pair => $"{pair.Key}")];

    public void Add(Verdict verdict)
    {
        scripts++;
        if (verdict.IsCutShort)
        {
            cutShort++;
            return;
        }

        Programs += verdict.Programs;
        turns += verdict.Turns;
        parked += verdict.Parked;
        foreach (var pair in verdict.Meetings.SelectMany(PairsOf))
            meetings[pair]++;
    }

    public override string ToString()
    {
        var rarest = meetings.MinBy(pair => pair.Value);
        string[] lines =
        [
            $"{scripts} scripts, {Programs} programs, {turns} turns, {parked} items left parked",
            $"{meetings.Count - MissingPairs.Count} of {meetings.Count} pairs of features met; the rarest, {rarest.Key}, in {rarest.Value} entities",
        ];
        var omitted = cutShort == 0 ? "" : $"\nThe model has not checked {cutShort} of the scripts, whose programs are not counted.";
        return string.Join('\n', lines) + omitted;
    }

    private static IEnumerable<(Feature, Feature)> PairsOf(IEnumerable<Feature> features) =>
        features.SelectMany(one => features.Where(other => other > one).Select(other => (one, other)));
}
