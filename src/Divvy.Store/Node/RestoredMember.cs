using Divvy.Store.Peers;
using Divvy.Store.Replication;

namespace Divvy.Store.Node;

/// <summary>Checks the peers of a restored member that has not run yet, before it takes their messages.</summary>
/// <remarks>Members restore independently, so the same command gives the same IDs again. A member that is left from an
/// earlier restore would win the election with its longer log, and undo the later restore. But its state shows that
/// this member has run before.</remarks>
internal static class RestoredMember
{
    /// <summary>Returns whether the peer that has sent a hello could be asked. Blocks meanwhile.</summary>
    /// <exception cref="MemberRejectedException">It has the data of an earlier restore.</exception>
    public static bool TryCheck(Hello hello, PeerTlsOptions? tls, CancellationToken cancellationToken)
    {
        var dialer = new PeerDialer(tls is null ? null : new PeerTls(tls), ClusterInformation.DefaultTimeout);
        foreach (var url in hello.Urls)
        {
            try
            {
                using var dialed = dialer.Dial(url, new Hello { AsksForInformation = true }, cancellationToken);
                if (dialed.Answer.Information is not { } cluster)
                    continue;
                if (cluster.Members.Any(member => member.Id == hello.To && member.ClientUrls.Count > 0))
                    throw Repeated(hello.Name);
                return true;
            }
            catch (PeerUnavailableException)
            {
                // It may have another URL, and it connects again.
            }
        }

        return false;
    }

    private static MemberRejectedException Repeated(string peer) =>
        new($"this member was restored again, but {peer} still runs on the data of the earlier restore, and would"
            + " overwrite it")
        {
            Remedy = $"Stop {peer}, and restore it too. To keep its data instead, replace this member:"
                + " docs/operate/operations.md#replacing-a-dead-member.",
        };
}
