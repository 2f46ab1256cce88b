using System.Text.Json;
using System.Text.RegularExpressions;

namespace Divvy.Testing;

/// <summary>A fault at one step of a run.</summary>
/// <param name="Kind">What goes wrong.</param>
/// <param name="Step">The <see cref="Testing.Step.Id"/> or the <see cref="Testing.Step.IdWithKey"/>.</param>
internal sealed partial record Fault(FaultKind Kind, string Step)
{
    /// <summary>The most faults of one run. Each can need an instance.</summary>
    private const int MaxCount = 10;

    public bool NeedsInstance => Kind is FaultKind.CrashBefore or FaultKind.CrashAfter or FaultKind.Move;

    public string Description => Kind switch
    {
        FaultKind.CrashBefore => $"a crash before {Step}",
        FaultKind.CrashAfter => $"a crash after {Step}",
        FaultKind.Move => $"a move of the shard during {Step}",
        FaultKind.Timeout => $"a timeout of {Step} after it has succeeded",
        FaultKind.FinalTimeout => $"a timeout of {Step} after it has succeeded, with no further attempt",
        FaultKind.Outage => $"an outage that fails {Step} for good",
        FaultKind.LostResponse => $"a lost response to {Step}",
        FaultKind.Repeat => $"two copies of {Step} at once",
        FaultKind.Early => $"{Step} arriving before the result of its effect",
        FaultKind.Error => $"an error at {Step}",
        FaultKind.Unavailable => $"the status 503 for {Step}",
        _ => $"a late copy of {Step}",
    };

    public static string Format(IEnumerable<Fault> faults) => string.Join("; ", faults);

    /// <exception cref="ArgumentException">The line is not a list of faults.</exception>
    public static List<Fault> Parse(string line)
    {
        var options = StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries;
        var parts = line.Trim().Trim('"').Split(';', options);
        return parts.Length is > 0 and <= MaxCount
            ? [.. parts.Select(ParseOne)]
            : throw new ArgumentException($"Replay needs 1 to {MaxCount} faults, but has {parts.Length}.");
    }

    public override string ToString() => $"{NameOf(Kind)} {Step}";

    private static string NameOf(FaultKind kind) => JsonNamingPolicy.KebabCaseLower.ConvertName($"{kind}");

    private static Fault ParseOne(string text)
    {
        var match = Syntax().Match(text);
        var kinds = Enum.GetValues<FaultKind>().ToDictionary(NameOf, StringComparer.OrdinalIgnoreCase);
        return kinds.TryGetValue(match.Groups[1].Value, out var kind)
            ? new(kind, match.Groups[2].Value)
            : throw new ArgumentException(
                $"Replay has '{text}', which is not a fault such as 'crash-after Order.Pay#1'. The kinds are"
                    + $" {string.Join(", ", kinds.Keys)}.");
    }

    [GeneratedRegex(@"^(\S+)\s+([^\s#]+#[1-9][0-9]*)$")]
    private static partial Regex Syntax();
}
