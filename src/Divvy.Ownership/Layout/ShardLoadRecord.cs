using System.Text.Json.Serialization;
using Divvy.Core.Planning;

namespace Divvy.Coordination.Layout;

/// <summary>A load.</summary>
/// <param name="RequestsPerSecond">Requests a second.</param>
/// <param name="Busy">Requests inside at a time, on average.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ShardLoadRecord(double RequestsPerSecond, double Busy)
{
    /// <summary>Percent of the requests in each of as many equal parts of the shard's range; null: not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<int>? Parts { get; init; }

    /// <inheritdoc cref="ShardDemand.StoredMiB"/>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal double StoredMiB { get; init; }

    /// <inheritdoc cref="ShardDemand.Reported"/>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal double Reported { get; init; }

    internal ShardDemand ToDemand() => new(RequestsPerSecond, Busy) { StoredMiB = StoredMiB, Reported = Reported };
}
