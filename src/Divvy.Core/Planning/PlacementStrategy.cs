namespace Divvy.Core.Planning;

/// <summary>How owners are chosen.</summary>
public enum PlacementStrategy
{
    /// <summary>Each instance holds a share of the shards proportional to its capacity, with the fewest
    /// moves.</summary>
    Balanced,

    /// <summary>Weighted rendezvous hashing: a shard's owner depends only on the set of instances. Loads vary by
    /// chance.</summary>
    Rendezvous,

    /// <summary>Consistent hashing with bounded loads: no instance exceeds (1 + epsilon) times its share.</summary>
    ConsistentHashBounded,
}
