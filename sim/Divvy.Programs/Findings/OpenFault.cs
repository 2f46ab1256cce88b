using System.Text.RegularExpressions;
using Divvy.Programs.Language;

namespace Divvy.Programs.Findings;

/// <summary>An entry of sim/open-faults.txt: a fault of the product that is known and not fixed yet.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Patterns">They match the findings that it excuses, from their beginning.</param>
/// <param name="Script">A script that shows it.</param>
public sealed record OpenFault(string Name, IReadOnlyList<Regex> Patterns, Script Script)
{
    private const string EntryStart = "\nfault ";
    private const string PatternStart = "excuses ";

    public static IReadOnlyList<OpenFault> All { get; } = Load();

    public bool Excuses(Finding finding) => Patterns.Any(pattern => pattern.IsMatch($"{finding}"));

    private static List<OpenFault> Load()
    {
        using var reader = new StreamReader(typeof(OpenFault).Assembly.GetManifestResourceStream("open-faults.txt")!);
        return [.. reader.ReadToEnd().Split(EntryStart).Skip(1).Select(Parse)];
    }

    private static OpenFault Parse(string entry)
    {
        var lines = entry.Split('\n', StringSplitOptions.TrimEntries);
        var isPattern = lines.Skip(1).ToLookup(line => line.StartsWith(PatternStart, StringComparison.Ordinal));
        var patterns = isPattern[true].Select(line => new Regex($"^(?:{line[PatternStart.Length..]})"));
        return new(lines[0], [.. patterns], Script.Parse(string.Join('\n', isPattern[false])));
    }
}
