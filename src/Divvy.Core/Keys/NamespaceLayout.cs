namespace Divvy.Core.Keys;

/// <summary>How a namespace is divided into shards. It cannot change after the namespace is created.</summary>
public enum NamespaceLayout
{
    /// <summary>Ranges of the key space that start equal (<see cref="FixedLayout"/>), and are split only when you raise
    /// their number. The shards always exist, and each key maps to one.</summary>
    Fixed,

    /// <summary>Shards are added and finished by name at run time. Keys do not map to them, and any ranges are
    /// informational.</summary>
    Listed,

    /// <summary>Initially equal ranges that are split and merged based on load. Each key maps to one shard.</summary>
    Ranges,
}
