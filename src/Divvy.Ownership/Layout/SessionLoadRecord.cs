using System.Text.Json.Serialization;

namespace Divvy.Coordination.Layout;

/// <summary>The load of one session: the heaviest shards by name, the others together.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SessionLoadRecord
{
    public required string Instance { get; init; }

    /// <summary>The session in hex, as etcdctl prints leases.</summary>
    public required string Session { get; init; }

    /// <summary>The newest heartbeat that had come: of two servers that report a session, the one with the newer
    /// heartbeat carries it.</summary>
    public long Heartbeat { get; init; }

    /// <summary>By shard.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, ShardLoadRecord>? Heaviest { get; init; }

    /// <summary>All shards that are not among the heaviest.</summary>
    public ShardLoadRecord Others { get; init; } = new(0, 0);

    /// <summary>How many those are; shards without any load are not counted.</summary>
    public int OtherShards { get; init; }
}
