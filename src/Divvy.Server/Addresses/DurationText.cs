using Divvy.Configuration;

namespace Divvy.Server.Addresses;

/// <summary>Parses durations such as <c>10s</c>, <c>500ms</c>, <c>1m30s</c> and <c>1.5h</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DurationText
{
    /// <summary>The longest duration accepted. Longer values are likely typos and can exceed timer limits.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromDays(31);

    /// <summary>Parses a duration. On failure, the error describes the expected format.</summary>
    public static bool TryParse(string text, out TimeSpan duration, out string error)
    {
        duration = default;
        error = $"'{text}' is not a duration: write a number with a unit, such as 500ms, 10s, 1m30s or 1h.";
        if (!Durations.TryParseUnits(text, out var milliseconds))
            return false;
        if (milliseconds > Longest.TotalMilliseconds)
        {
            error = $"'{text}' is longer than {Longest.TotalDays:0} days.";
            return false;
        }
        duration = TimeSpan.FromMilliseconds(milliseconds);
        return true;
    }
}
