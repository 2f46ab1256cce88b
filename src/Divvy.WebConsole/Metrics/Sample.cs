using System.Collections.Immutable;

namespace Divvy.WebConsole.Metrics;

/// <summary>One value of one series.</summary>
internal sealed record Sample(ImmutableSortedDictionary<string, string> Labels, double Value)
{
    /// <summary>Names the member, as in Prometheus.</summary>
    public const string Member = "instance";

    /// <summary>Equal where the labels are.</summary>
    public string Key => string.Join('\n', Labels);

    public string this[string label] => Labels.GetValueOrDefault(label, "");

    public Sample Keep(IEnumerable<string> labels) =>
        this with { Labels = Labels.RemoveRange(Labels.Keys.Except(labels)) };
}
