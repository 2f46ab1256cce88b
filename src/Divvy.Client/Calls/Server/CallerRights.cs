using Divvy.Client.Peers;

namespace Divvy.Client.Calls.Server;

/// <summary>What was decided about a caller when it connected.</summary>
/// <param name="Peer">Null: it has no credential, and was accepted as an older peer.</param>
/// <param name="Forbidden">The calls whose authorization policy it does not meet.</param>
/// <param name="Expires">When its login to the application ends; null: it has none, or that does not end.</param>
internal sealed record CallerRights(PeerIdentity? Peer, IReadOnlySet<CallGuard> Forbidden, DateTimeOffset? Expires)
{
    /// <summary>A call that is denied after this time has the policies evaluated again, because a login or a handler
    /// can have failed for a passing reason. Null: nothing could change the verdict.</summary>
    public DateTimeOffset? DeniesUntil { get; init; }

    private string Subject => $"the caller (user '{Peer?.User}' of the servers)";

    /// <summary>False: the caller has to connect again.</summary>
    public bool IsCurrent(PeerVerifier verifier, TimeProvider time) =>
        (Peer is null ? verifier.AcceptsOlderPeers : !Peer.Key.IsRetired)
        && (Expires is null || time.GetUtcNow() < Expires);

    public bool AreDenialsOutdated(TimeProvider time) => Forbidden.Count > 0 && time.GetUtcNow() >= DeniesUntil;

    /// <summary>An instance that forwards a call has checked its caller already.</summary>
    public bool Allows(CallGuard guard, bool isForwarded) =>
        !guard.HasPolicy || !Forbidden.Contains(guard) || (isForwarded && Peer is { IsHost: true });

    public string DescribeForbidden(CallGuard guard) => guard is CallMethod
        ? $"{Subject} does not meet the handler's authorization policy"
        : $"{Subject} does not meet the authorization policy of '{guard.Name}'";

    public string DescribeReserved(string part) => $"{Subject} needs the role host to send {part}";
}
