namespace Divvy.Coordination.Safety;

/// <summary>A way in which a cluster would not survive the loss of a zone.</summary>
/// <param name="Kind">What is wrong.</param>
/// <param name="Text">A clause that says so, with the remedy in parentheses.</param>
/// <param name="Namespace">Null: it is about the store or the servers.</param>
internal sealed record ZoneFinding(ZoneFindingKind Kind, string Text, string? Namespace = null);

internal enum ZoneFindingKind
{
    /// <summary>All voters, all servers, or all instances of a namespace are in the same zone.</summary>
    OneZone,

    /// <summary>The voters outside a zone are no majority.</summary>
    LosesMajority,

    /// <summary>The instances outside a zone are too few for the load.</summary>
    LosesCapacity,

    /// <summary>Some have a zone and others have none.</summary>
    Unlabeled,
}
