using System.Collections.Immutable;
using Divvy.Core.Identity;
using Divvy.Core.Keys;

namespace Divvy.Core.Assignment;

/// <summary>The stored state of one shard. It changes only through the steps of <c>Handoff</c>, by comparing its mod
/// revision (R6). It holds nothing volatile, because every rewrite is sent and acknowledged again (R7).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ShardRecord
{
    public required ShardId Shard { get; init; }

    public required HashRange Range { get; init; }

    /// <summary>The shards this one was split or merged from.</summary>
    public ImmutableArray<ShardId> Parents { get; init; } = [];

    public SessionRef? Owner { get; init; }

    /// <summary>The next owner, while <see cref="Phase"/> is preparing or yielding.</summary>
    public SessionRef? Next { get; init; }

    /// <summary>Sessions kept warm for an unplanned takeover, best first.</summary>
    public ImmutableArray<SessionRef> Standbys { get; init; } = [];

    public ShardPhase Phase { get; init; }

    public Generation Generation { get; init; }

    /// <summary>The yielding revision whose hand-over the current owner may use; none: it started cold (R14).</summary>
    public Revision HandedOverAt { get; init; }

    /// <summary>Who served last and keeps what it handed over, while the owner has not served yet (R23); null: there is
    /// nobody like that, and the owner starts from what is stored.</summary>
    public ServedTenure? Former { get; init; }

    /// <summary>The owner served the parents until this record took their place, and has not begun to serve it yet:
    /// what it holds of them counts (R25).</summary>
    public bool Inherits { get; init; }

    /// <summary>The last failure of an instance, until the next successful step; otherwise null.</summary>
    public ShardTrouble? Trouble { get; init; }

    /// <summary>When the shard came into its phase, by the clock of the server that took the step; for display only.
    /// Null: not known.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>The instance an operator pinned the shard to.</summary>
    public InstanceId? Pin { get; init; }

    /// <summary>Why the record was last changed, as readable text.</summary>
    public string Reason { get; init; } = "";

    /// <summary>The owner cannot begin to serve: nobody serves the shard.</summary>
    public bool IsFailing => Trouble is { Kind: TroubleKind.Activate } trouble && trouble.Session == Owner;

    /// <summary>The owner has not served in this generation: what the one before it handed over still counts
    /// (R23).</summary>
    public bool IsUntouched => Phase == ShardPhase.Activating || (Phase == ShardPhase.Yielding && IsFailing);
}
