namespace Divvy.Core.Assignment;

/// <summary>A namespace's ownership guarantee. It is set when the namespace is created and never changes
/// (R10).</summary>
public enum OwnershipMode
{
    /// <summary>Never two owners at a time: a handoff waits for the owner's acknowledgement or the end of its
    /// session.</summary>
    Exclusive,

    /// <summary>Availability first: a handoff waits only for a limited time. A shard can briefly have two owners;
    /// generations still increase.</summary>
    Affinity,
}
