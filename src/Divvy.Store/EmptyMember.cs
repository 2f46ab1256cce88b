using Divvy.Store.Disk;
using Divvy.Store.Peers;
using Divvy.Store.Replication;

namespace Divvy.Store;

/// <summary>Determines how a member with an empty directory relates to the initial members in its options. The options
/// of a deployment stay the same for years, so they cannot show that the cluster is new: only its peers can.</summary>
/// <remarks>A member that has lost its disk must not come back under its id. It has forgotten its votes and what it
/// acknowledged, and could elect a leader that lacks committed entries. It is only found out while a peer responds.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class EmptyMember
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>The options to open the store with: the same, or those that join where it was added again.</summary>
    /// <exception cref="DiskException">It has been a member before; the message gives the fix.</exception>
    public static async Task<EmbeddedStoreOptions> PlaceAsync(
        EmbeddedStoreOptions options, CancellationToken cancellationToken)
    {
        if (options is not { InitialCluster.Count: > 1, DataDirectory: { } folder, Peers: { } peers }
            || EmbeddedStore.HoldsMember(folder))
            return options;
        options.Validate();
        var urls = options.InitialCluster.Where(member => member.Name != options.Name)
            .SelectMany(member => member.PeerUrls);
        var answers = await Task.WhenAll(urls.Select(url => AskAsync(new Uri(url), peers.Tls, cancellationToken)))
            .ConfigureAwait(false);
        return Place(options, [.. answers.OfType<ClusterInformation>()]);
    }

    private static EmbeddedStoreOptions Place(EmbeddedStoreOptions options, ClusterInformation[] answers)
    {
        Uri[] own = [.. options.InitialCluster.First(member => member.Name == options.Name).PeerUrls
            .Select(url => new Uri(url))];
        var replacing = $"'divvy store members add {own[0].OriginalString} --learner'. Start it again, and promote it.";
        foreach (var cluster in answers)
        {
            switch (JoinedCluster.Find(cluster, own))
            {
                case { ClientUrls.Count: > 0 } former:
                    throw new DiskException(
                        $"{options.DataDirectory} is empty, but {options.Name} has been a member of cluster"
                        + $" {cluster.ClusterId:x} before, and must not vote without its log. Put its data back, or"
                        + $" replace it: 'divvy store members remove {former.Id}', {replacing}");
                case { Name: "" } added:
                    return options with { InitialCluster = [], Join = JoinedCluster.From(cluster, added) };
                case null when cluster.ClusterId == options.Identity.ClusterId:
                    throw new DiskException(
                        $"{options.Name} was removed from cluster {cluster.ClusterId:x}. Add it again: {replacing}");
            }
        }

        if (Array.Find(answers, cluster => cluster.ClusterId != options.Identity.ClusterId) is not { } other)
            return options;
        var peer = other.Members.FirstOrDefault(member => member.Id == other.AnsweredBy)?.Name;
        throw new DiskException(
            $"{options.DataDirectory} is empty, but the peer {peer} is a member of cluster {other.ClusterId:x}, which"
            + " these peers would not create. If that peer was restored, restore this member from the same file, or"
            + $" add it: {replacing} For a new cluster, give all members empty directories and the same peers.");
    }

    private static async Task<ClusterInformation?> AskAsync(
        Uri url, PeerTlsOptions? tls, CancellationToken cancellationToken)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        late.CancelAfter(Patience);
        try
        {
            return await ClusterInformation.AskAsync(url, tls, late.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is PeerUnavailableException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return null;
        }
    }
}
