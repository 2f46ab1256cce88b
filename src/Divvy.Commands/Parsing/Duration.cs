using Divvy.Server.Addresses;

namespace Divvy.Commands.Parsing;

/// <summary>A length of time as it is typed: numbers with units, <c>10s</c>, <c>500ms</c>, <c>1m30s</c>,
/// <c>1.5h</c>.</summary>
internal readonly record struct Duration(TimeSpan Value)
{
    public static Duration Seconds(double seconds) => new(TimeSpan.FromSeconds(seconds));

    /// <summary>Reads one; the error says what a duration looks like.</summary>
    public static bool TryParse(string text, out Duration duration, out string error)
    {
        var isOne = DurationText.TryParse(text, out var value, out error);
        duration = new Duration(value);
        return isOne;
    }

    /// <summary>The shortest exact form: <c>1m30s</c>, <c>500ms</c>.</summary>
    public override string ToString()
    {
        if (Value == TimeSpan.Zero)
            return "0s";
        var hours = (long)Value.TotalHours;
        var milliseconds = Value.Milliseconds;
        return string.Concat(
            hours > 0 ? $"{hours}h" : "",
            Value.Minutes > 0 ? $"{Value.Minutes}m" : "",
            Value.Seconds > 0 ? $"{Value.Seconds}s" : "",
            milliseconds > 0 ? $"{milliseconds}ms" : "");
    }
}
