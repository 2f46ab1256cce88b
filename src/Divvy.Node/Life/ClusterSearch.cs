using Divvy.Consensus.Raft;
using Divvy.Consensus.State;
using Divvy.Node.Clustering;
using Divvy.Server;
using Divvy.Store.Peers;
using Microsoft.Extensions.Logging;

namespace Divvy.Node.Life;

/// <summary>The way of a node without a store into a cluster: it greets until a leader has added it, or
/// <see cref="Bootstrap"/> lets it found. Once it has heard of a cluster it founds none. Used once.</summary>
internal sealed class ClusterSearch(
    NodeConfig config, NodeIdentity identity, PeerBook peers, Greeter greeter, INodeWorld world)
{
    private static readonly TimeSpan greetEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>A normal start takes less, and is logged at the level Debug.</summary>
    private static readonly TimeSpan reportAfter = TimeSpan.FromSeconds(5);

    private readonly long began = world.Time.GetTimestamp();
    private IReadOnlyList<string> known = identity.Record.Known ?? [];
    private ulong cluster = identity.Record.Cluster;
    private (LogLevel Level, string? Reason) logged;

    /// <summary>Null: this node founds.</summary>
    /// <exception cref="ShardServerException">Its name is taken, or the cluster is full.</exception>
    public async Task<JoinedCluster?> RunAsync(CancellationToken cancellationToken)
    {
        identity.Enter(NodePhase.Seeking);
        while (!identity.Record.Founds)
        {
            var listed = config.Discovery is null ? [config.Address] : peers.Listed;
            var waited = world.Time.GetElapsedTime(began);
            var round = await greeter.GreetAsync(listed.Concat(known), cancellationToken);
            if (Hear(round.ConvertAll(one => one.Answer)) is { } joined)
                return joined;
            var cards = round.Where(one => listed.Contains(one.Asked)).Select(one => one.Answer.Card);
            var electorate = new Electorate(
                listed.Count, config.BootstrapExpect, [.. cards.DistinctBy(card => card.Record.Disk)]);
            var (record, reason) = cluster != 0
                ? (identity.Record, $"the leader of cluster {cluster:x} has to reach it at that address, and add it")
                : Bootstrap.Decide(identity.Card, electorate, waited);
            identity.Keep(record);
            var level = waited < reportAfter ? LogLevel.Debug : LogLevel.Information;
            if ((level, reason) != logged)
                world.Logger.Seeks(level, config.Name, config.Address, reason);
            logged = (level, reason);
            await Task.Delay(greetEvery, world.Time, cancellationToken);
        }

        return null;
    }

    private JoinedCluster? Hear(List<NodeAnswer> answers)
    {
        var own = identity.Card;
        if (Bootstrap.FindNamesake(own, answers.Select(answer => answer.Card)) is { } namesake)
        {
            throw new ShardServerException(
                ServerProblem.InUse,
                $"two nodes are named '{own.Name}': this one, at {own.Address}, and the one at {namesake.Address}."
                + " Start this one again with a name of its own.",
                settings: nameof(NodeConfig.Name));
        }

        var settled = answers.FindAll(answer => answer.Card.Record.Cluster != 0);
        if (settled.Count == 0)
            return null;
        cluster = settled[0].Card.Record.Cluster;
        var members = settled.SelectMany(answer => answer.Members).Select(member => member.Address);
        known = [.. members.Union(known).Take(PeerBook.MaxAddresses)];
        if (settled.Find(answer => answer.IsRemoved) is { } remover)
        {
            identity.Keep(own.Record with { Cluster = remover.Card.Record.Cluster });
            identity.Renew();
            return null;
        }

        if (settled.Find(answer => answer.Members.Any(member => member.Id == own.Id)) is { } host)
            return new(host.Card.Record.Cluster, new NodeId(own.Id), [.. host.Members.Select(RecordOf)]);
        var ready = settled.Where(answer => answer.Card.Phase == NodePhase.Ready).DistinctBy(answer => answer.Card.Id);
        return ready.Count() < Autopilot.MaxMembers ? null : throw new ShardServerException(
            ServerProblem.InUse,
            $"the cluster has {Autopilot.MaxMembers} nodes, which is the maximum: run more instances on servers.");
    }

    private static MemberRecord RecordOf(ClusterMember member) =>
        new(new NodeId(member.Id), member.Name, [NodeAddress.UrlOf(member.Address)], []);
}
