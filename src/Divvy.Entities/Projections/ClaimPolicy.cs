using Divvy.Core.Keys;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>Decides whether a cluster may write to a projection's target (D6 in docs/design/database.md). Pure.
/// </summary>
/// <remarks>
/// <para>A target belongs to stored values, because those outlive their cluster in a backup, an export or a database.
/// So the values include a <see cref="TargetClaim"/> with a random identifier. The target records that identifier, and
/// the cluster that has the values now. A new cluster with the same values and the same name succeeds that one, which
/// is rejected from then on.</para>
/// <para>Both also record a version. It rises after the states of a batch are read and before they are sent, first in
/// the claim. A store loses only its latest writes. So if it has lost a state that the target has, its claim is behind
/// the target, and the projection is rebuilt with higher versions.</para>
/// <para>The claim also records the version that the target has reached. A target that falls behind it was restored or
/// emptied, and is rebuilt too (D9 in docs/design/history.md).</para>
/// </remarks>
internal static class ClaimPolicy
{
    /// <summary>Longer than a batch may take. One that is in flight can add the row of a lost entity after a rebuild
    /// has passed it, so the rebuild begins again after this time.</summary>
    private const long LateWriteMs = 35_000;

    /// <summary>Returns the claim to store, and whether all entities must be copied again.</summary>
    /// <param name="claim">The stored claim, or an empty one.</param>
    /// <param name="fill">The projection's record. Its build becomes the identifier, so that a backup from before the
    /// first claim has it too.</param>
    /// <param name="request">What an instance has read in the target.</param>
    /// <param name="nowMs">Now.</param>
    public static (TargetClaim Claim, bool Rebuilds) Decide(
        TargetClaim claim, FillRecord fill, ClaimRequest request, long nowMs)
    {
        var data = claim.HasData ? claim.Data : fill.Build;
        var isAdopted = claim.HasReplaces && claim.Replaces == request.Owner;
        if (!isAdopted && FindObjection(claim, data, fill, request) is { } reason)
            return (new(claim) { Rejection = new() { Owner = request.Owner, Reason = reason } }, false);
        var highest = Math.Max(claim.Version, Math.Max(request.TargetVersion, request.KnownVersion));
        var rebuilds = isAdopted || HasGoneBack(claim, request);
        // A new cluster copies everything anyway, and may have a target of its own.
        var reached = claim.Cluster == request.Cluster ? claim.Reached : 0;
        var next = new TargetClaim
        {
            // A copy with a target of its own must not pass for the original later.
            Data = IsCopyWithAnotherName(claim, request) ? data ^ (long)KeyHash.Of(request.ClusterName) : data,
            Cluster = request.Cluster,
            ClusterName = request.ClusterName,
            Version = Math.Max(highest, request.NeededVersion) + 1,
            SeenOwner = KeyHash.Of(request.Owner),
            RebuildAtMs = rebuilds ? nowMs + LateWriteMs : claim.RebuildAtMs,
            Reached = Math.Max(reached, request.Owner is "" ? 0 : request.TargetVersion),
        };
        var changesOwner = request.RecordsOwner && request.Owner != next.Owner;
        // The permission lasts until the target has the new owner.
        if (isAdopted && changesOwner)
            next.Replaces = claim.Replaces;
        return (next, rebuilds || request.HasLostRows);
    }

    /// <summary>Whether a decision lets a cluster write to the rows of another one, or take them back in time.
    /// </summary>
    public static bool TakesOver(TargetClaim claim, TargetClaim next, ClaimRequest request) =>
        next.Rejection is null && request.HasRows && claim.HasData
        && (claim.Cluster != request.Cluster || HasGoneBack(claim, request));

    /// <summary>Whether the second rebuild is due. A much longer wait means that the clock was set back.</summary>
    public static bool IsRebuildDue(TargetClaim claim, long nowMs) =>
        claim.RebuildAtMs != 0 && claim.RebuildAtMs - nowMs is <= 0 or > 2 * LateWriteMs;

    private static bool HasGoneBack(TargetClaim claim, ClaimRequest request) =>
        request.KnownVersion > claim.Version || (request.Owner is not "" && request.TargetVersion > claim.Version);

    private static bool IsCopyWithAnotherName(TargetClaim claim, ClaimRequest request) =>
        claim.HasData && claim.ClusterName != request.ClusterName
        && (claim.Cluster != request.Cluster || HasGoneBack(claim, request));

    private static string? FindObjection(TargetClaim claim, long data, FillRecord fill, ClaimRequest request)
    {
        if (!request.HasRows || IsImportedIntoOwner(claim, request) || IsTakingOver(claim, request))
            return null;
        if (!HasWrittenRows(claim, data, fill, request))
            return "its target holds the entities of another cluster";
        if (IsCopyWithAnotherName(claim, request))
            return $"its target belongs to {claim.ClusterName}, and {request.ClusterName} has a copy of its values";
        // A successor never lowers the version. So the other owner of a restored target is a predecessor.
        var isRestored = request.HasLostRows || request.TargetVersion < claim.Reached;
        var hasSuccessor = claim.HasData && claim.Cluster == request.Cluster && !isRestored
            && request.Owner is not "" && request.Owner != claim.Owner;
        return hasSuccessor ? "another cluster with a copy of these values has taken over its target" : null;
    }

    /// <summary>The target is this cluster's already, and an import has replaced its claim.</summary>
    private static bool IsImportedIntoOwner(TargetClaim claim, ClaimRequest request)
    {
        var isOwner = request.RecordsOwner
            ? request.Owner.EndsWith($"/{request.Cluster}", StringComparison.Ordinal)
            : request.KnownVersion > 0;
        return isOwner && claim.HasData && claim.Cluster != request.Cluster;
    }

    /// <summary>The last claim was granted, and has not reached the target yet.</summary>
    private static bool IsTakingOver(TargetClaim claim, ClaimRequest request) =>
        request.Owner is not "" && KeyHash.Of(request.Owner) == claim.SeenOwner
        && request.TargetVersion < claim.Version && claim.ClusterName == request.ClusterName;

    /// <summary>Whether the target's rows come from these values.</summary>
    private static bool HasWrittenRows(TargetClaim claim, long data, FillRecord fill, ClaimRequest request)
    {
        if (request.Owner is not "")
            return request.Owner.StartsWith(TargetClaim.PrefixOf(data), StringComparison.Ordinal);
        return !fill.NeedsClaim || (claim.HasData && !request.RecordsOwner);
    }
}
