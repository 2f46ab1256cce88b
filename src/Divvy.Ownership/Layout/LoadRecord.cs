using System.Text.Json.Serialization;

namespace Divvy.Coordination.Layout;

/// <summary>The load on one server's instances. It is kept in the store so that any server can plan with it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LoadRecord
{
    public IReadOnlyList<SessionLoadRecord> Sessions { get; init; } = [];

    /// <summary>The fading load of shards that have left these sessions and are not among their heaviest, by the
    /// instance that owns them now.</summary>
    [JsonInclude]
    internal IReadOnlyDictionary<string, ShardLoadRecord>? MovedTo { get; init; }
}
