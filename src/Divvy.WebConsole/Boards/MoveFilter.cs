using System.Globalization;
using Divvy.Coordination.Admin;

namespace Divvy.WebConsole.Boards;

/// <summary>Which events the timeline and its export show. Pure.</summary>
/// <param name="Shard">Only of this one.</param>
/// <param name="Instance">Only from or to this one.</param>
/// <param name="Text">Only with this in the reason or as the kind.</param>
/// <param name="HasAllSteps">Also the steps within a move.</param>
internal sealed record MoveFilter(
    string? Shard = null, string? Instance = null, string? Text = null, bool HasAllSteps = false)
{
    public bool Matches(EventView step) =>
        (HasAllSteps || step.Kind is not ("prepare" or "yield" or "serve"))
        && (string.IsNullOrEmpty(Shard) || step.Shard == Shard)
        && (string.IsNullOrEmpty(Instance) || step.From == Instance || step.To == Instance)
        && (string.IsNullOrEmpty(Text) || step.Kind == Text
            || step.Reason.Contains(Text, StringComparison.OrdinalIgnoreCase));

    /// <summary>What was there at a moment, given as an event's sequence number or as a time.</summary>
    /// <exception cref="AdminException">It is neither.</exception>
    public static Func<EventView, bool> Until(string? moment) =>
        string.IsNullOrEmpty(moment) ? _ => true
        : long.TryParse(moment, CultureInfo.InvariantCulture, out var sequence) ? step => step.Sequence <= sequence
        : DateTimeOffset.TryParse(moment, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? step => step.Time.ToUnixTimeMilliseconds() <= time.ToUnixTimeMilliseconds()
            : throw AdminException.BadRequest($"'{moment}' is not a time: use a value such as 2026-01-31 03:12:00");
}
