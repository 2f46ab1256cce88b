using System.Text.Json.Serialization;

namespace Divvy.Coordination.Layout;

/// <summary>The value of a leader key.</summary>
/// <param name="Server">The candidate's server id.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LeaderRecord(string Server)
{
    /// <summary>The server issues peer credentials, and reports the peers that use none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IssuesCredentials { get; init; }

    /// <summary>The server knows that the number of shards can grow, and keeps the target when it changes settings.
    /// </summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool KnowsGrowth { get; init; }
}
