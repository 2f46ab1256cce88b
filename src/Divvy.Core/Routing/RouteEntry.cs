using System.Collections.Immutable;
using Divvy.Core.Identity;
using Divvy.Core.Keys;

namespace Divvy.Core.Routing;

/// <summary>Where one shard is served, as of one version of its record.</summary>
/// <param name="Shard">The shard.</param>
/// <param name="Range">Its keys.</param>
/// <param name="Generation">The owner's fencing token; goes with every request.</param>
/// <param name="Revision">Mod revision of the record this derives from; orders the updates of the shard (R16).</param>
/// <param name="Owner">Who owns it; null: nobody at present.</param>
/// <param name="Address">Where the owner serves; null: nobody owns it, or the address is not known yet.</param>
public sealed record RouteEntry(
    ShardId Shard,
    HashRange Range,
    Generation Generation,
    Revision Revision,
    SessionRef? Owner,
    string? Address)
{
    /// <summary>The owner does not serve yet: requests wait there.</summary>
    public bool IsActivating { get; init; }

    /// <summary>The standbys that serve reads as well, each as an entry of its own; empty where the namespace has no
    /// read replicas.</summary>
    public ImmutableArray<RouteEntry> Replicas { get; init; } = [];

    /// <summary>Whether this is one of them: <see cref="Owner"/> and <see cref="Address"/> are the standby's.</summary>
    public bool IsReplica { get; init; }
}
