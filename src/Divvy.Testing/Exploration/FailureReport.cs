using System.Text.RegularExpressions;

namespace Divvy.Testing;

/// <summary>Writes the message of a failed run.</summary>
internal static partial class FailureReport
{
    /// <summary>A timeline shows so many lines before and after each fault, and before its end.</summary>
    private const int Context = 10;

    public static ExplorationException Of(RunLog run, string headline, string cause)
    {
        var replay = Fault.Format(run.Injected);
        List<string> lines = [headline, cause.Trim(), "", .. Describe(run.Timeline)];
        if (replay.Length > 0)
            lines.AddRange("", $"To replay it, pass: new() {{ Replay = \"{replay}\" }}");
        return new(string.Join(Environment.NewLine, lines).TrimEnd(), replay, run.Thrown);
    }

    private static IEnumerable<string> Describe(IReadOnlyList<TimelineEntry> timeline)
    {
        List<int> centers = [.. timeline.Index().Where(one => one.Item.IsFault).Select(one => one.Index)];
        centers.Add(timeline.Count);
        var skipped = 0;
        foreach (var (index, entry) in timeline.Index())
        {
            if (!centers.Exists(center => Math.Abs(center - index) <= Context))
            {
                skipped++;
                continue;
            }

            if (skipped > 0)
                yield return $"    ({skipped} more)";
            skipped = 0;
            var text = LongIdentifier().Replace(entry.Text.ReplaceLineEndings(" "), "...$1");
            yield return entry.IsFault ? $"  ! Fault: {text}" : $"    {text}{SourceLines.Of(entry.Method)}";
        }
    }

    [GeneratedRegex("[0-9a-f]{8}-(?:[0-9a-f]{4}-){3}[0-9a-f]{6}([0-9a-f]{6})")]
    private static partial Regex LongIdentifier();
}
