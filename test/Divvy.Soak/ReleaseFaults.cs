using System.Text.RegularExpressions;
using Divvy.Programs.Findings;

namespace Divvy.Soak;

/// <summary>Excuses the faults that only the former release has, and counts how often.</summary>
/// <param name="patterns">Regular expressions for the beginnings of findings.</param>
public sealed class ReleaseFaults(params string[] patterns)
{
    private readonly Dictionary<string, int> counts = patterns.ToDictionary(pattern => pattern, _ => 0);

    /// <summary>Release 0.4.0 lacks the rules E31 to E34 of docs/design/entities.md. None of these findings is an effect that has happened twice.</summary>
    public static ReleaseFaults OfLastRelease() => new(
        "threads: ",
        "reruns: the failure that has ended a run is replayed:",
        "reruns: a call has taken effect after its failure was acted on:",
        "interruptions: ",
        "timers: setting a timer again has lost an occurrence that was due:");

    /// <summary>Returns whether a finding matches a pattern, and is about a run that the former release has executed.</summary>
    public bool TryExcuse(Finding finding)
    {
        if (!finding.IsOfFormerRelease || Array.Find(patterns, pattern => Regex.IsMatch($"{finding}", $"^(?:{pattern})")) is not { } match)
            return false;
        counts[match]++;
        return true;
    }

    public override string ToString() => string.Join('\n',
        [$"{counts.Values.Sum()} findings excused as faults of the former release", .. counts.Select(one => $"  {one.Value}: {one.Key}")]);
}
