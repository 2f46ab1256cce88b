using Divvy.Core.Identity;

namespace Divvy.Coordination.Mirror;

/// <summary>One candidate of a controller election; the one created first leads.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MirroredCandidate(string Server, Revision Created)
{
    /// <inheritdoc cref="Layout.LeaderRecord.IssuesCredentials"/>
    internal bool IssuesCredentials { get; init; }

    /// <inheritdoc cref="Layout.LeaderRecord.KnowsGrowth"/>
    internal bool KnowsGrowth { get; init; }
}
