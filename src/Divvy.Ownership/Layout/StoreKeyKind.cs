namespace Divvy.Coordination.Layout;

/// <summary>What a key of the store holds.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum StoreKeyKind
{
    /// <summary>Not one of ours, or malformed.</summary>
    Unknown,

    /// <summary>A namespace's configuration.</summary>
    Namespace,

    /// <summary>One candidate of a namespace's controller election; the value names its server.</summary>
    Leader,

    /// <summary>A session: an instance that lives.</summary>
    Service,

    /// <summary>The status that an operator set for an instance; outlives its sessions (R5).</summary>
    Status,

    /// <summary>A shard record.</summary>
    Shard,

    /// <summary>A batch of events: the steps of one transaction.</summary>
    Event,

    /// <summary>What one server's instances are asked for.</summary>
    Load,

    /// <summary>Somebody looks at a namespace's reports through a server.</summary>
    Viewer,

    /// <summary>Which instances the routers of one server can reach.</summary>
    Probe,

    /// <summary>Which instances of one server are making progress with loading shards.</summary>
    Progress,
}
