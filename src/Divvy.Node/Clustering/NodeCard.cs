namespace Divvy.Node.Clustering;

/// <summary>What a node says of itself when it greets another, or answers one.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Address">Where it is reached.</param>
/// <param name="BootMs">When it started, in Unix time by its own clock.</param>
/// <param name="Record">What it has on its disk.</param>
internal sealed record NodeCard(string Name, string Address, long BootMs, NodeRecord Record)
{
    public NodePhase Phase { get; init; }

    /// <summary>It was told to stop. Not a phase: earlier versions reject a phase that they do not know.</summary>
    public bool Stops { get; init; }

    /// <summary>Identifies the directory that nodes with default settings share. A new node does not join one with
    /// another home. Null: its settings, or its version, have no such directory.</summary>
    public string? Home { get; init; }

    /// <summary>Its failure domain. Null: it has none, or is of an earlier version.</summary>
    public string? Zone { get; init; }

    /// <summary>Its member limit. Null: an earlier version, which cannot run without a member.</summary>
    public int? MaxMembers { get; init; }

    /// <summary>Identifies its fixed list of peers. Null: it discovers its peers, or is of an earlier version.
    /// </summary>
    public PeerList? Peers { get; init; }

    /// <summary>It has no disk, never becomes a member, and has no vote in a bootstrap.</summary>
    public bool NeverMember { get; init; }

    /// <summary>It is a member that reaches the leader, and takes the calls of memberless nodes.</summary>
    public bool Serves { get; init; }

    /// <summary>The address of the member whose server it uses instead of its own; null: none.</summary>
    public string? Via { get; init; }

    /// <summary>The other clusters of its service that have a serving member among its listed peers. Null: none, or it
    /// is of an earlier version.</summary>
    public IReadOnlyList<ulong>? Rivals { get; init; }

    /// <summary>Its id as a member, present or to be.</summary>
    internal ulong Id => Record.Member != 0 ? Record.Member : Record.Disk;

    /// <summary>It is a member that needs nothing from the others.</summary>
    internal bool IsSettled => this is { Phase: NodePhase.Ready, Stops: false, Serves: true };

    internal Pledge Candidacy => new(Record.Disk, Record.Round);

    internal bool Stands => Record.Pledge == Candidacy;
}
