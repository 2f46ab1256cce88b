using Divvy.Consensus.State;
using Divvy.Node.Clustering;
using Divvy.Rpc;
using Divvy.Server;
using Divvy.Store;
using Divvy.Store.Peers;
using Divvy.Store.Replication;
using Microsoft.Extensions.Logging;

namespace Divvy.Node.Life;

/// <summary>A node's rounds while it is a member: greets the others, and takes the steps of the
/// <see cref="Autopilot"/> while its store leads.</summary>
internal sealed class MemberLoop(
    NodeConfig config, NodeServer server, NodeIdentity identity, PeerBook peers, Greeter greeter, INodeWorld world)
{
    public const string CatchesUp = "its member of the store has not caught up";

    /// <summary>How many times as long a member rests between rounds while all are settled.</summary>
    private const int SettledRests = 5;

    private static readonly TimeSpan greetEvery = TimeSpan.FromMilliseconds(400);

    private readonly Autopilot pilot = new(server.Store.MemberId, config.DeadAfter, config.MaxMembers)
    {
        HasAnnouncedStop = greeter.HasAnnouncedStop,
    };

    private readonly StoreMembers members = server.Store.Members;
    private readonly long began = world.Time.GetTimestamp();
    private volatile bool mayStop;
    private volatile string? lag = CatchesUp;
    private volatile string? conflict;

    /// <summary>See <see cref="NodeLoop.MemberLag"/>. Once null, it stays null: otherwise every election or vacant vote
    /// would take healthy nodes out of their load balancer together.</summary>
    public string? Lag => lag;

    /// <summary>Describes the two clusters that the last round has found; null: there is one. See
    /// <see cref="RivalClusters"/>.</summary>
    public string? Conflict => conflict;

    /// <summary>See <see cref="Autopilot.MayStop"/>; false until a round has shown this node as stopping.</summary>
    public bool MayStop => mayStop;

    /// <summary>A node at a new address looks at its old one before it serves.</summary>
    /// <exception cref="ShardServerException">It is a clone.</exception>
    public async Task CheckMoveAsync(CancellationToken cancellationToken)
    {
        if (server.Members.Any(member => member.Id == identity.Card.Id && member.Address != config.Address))
            RejectClone(await ObserveAsync(cancellationToken));
    }

    /// <summary>Returns when the node must join again: it was removed, or its data is not the cluster's.</summary>
    /// <exception cref="ShardServerException">The store's disk has failed, or the node is a clone.</exception>
    public async Task RunAsync(
        PeerDoor door, OwnChannel channel, Func<bool> isLeaving, CancellationToken cancellationToken)
    {
        while (!server.Store.Failed.IsCompleted)
        {
            if (server.Store.IsLeftBehind)
                identity.Enter(NodePhase.Starting);
            else if (server.Store.Ready.IsCompletedSuccessfully)
                identity.Enter(isLeaving() ? NodePhase.Leaving : NodePhase.Ready);
            var stops = identity.Card.Stops;
            var answers = await ObserveAsync(cancellationToken);
            RejectClone(answers);
            // After a recovery on two survivors, each has removed the other. Neither may give up its data, not
            // even for a node that has joined the other since.
            var removers = answers.Where(answer => answer.IsRemoved).ToLookup(one => members.WasRemoved(one.Card.Id));
            CheckRivals(removers[true].FirstOrDefault()?.Card);
            if (removers[false].Any() && !removers[true].Any())
            {
                world.Logger.Removed(isLeaving() ? LogLevel.Information : LogLevel.Warning, config.Name);
                return;
            }

            if (stops && !mayStop && !isLeaving() && pilot.KeptVotesEndQuorum)
                world.Logger.EndsQuorum(config.Name);
            mayStop = stops && pilot.MayStop;
            identity.ShowServes(channel.IsLocal && identity.Card.Phase != NodePhase.Starting
                && answers.Exists(answer => answer.Card.Id == members.LeaderId));
            if (lag is not null && identity.Card is { Phase: NodePhase.Ready, Serves: true })
                lag = pilot.AwaitsVote ? "its member of the store has not been promoted to voter" : null;
            foreach (var answer in answers)
                door.Locate(answer.Card.Id, new Uri(NodeAddress.UrlOf(answer.Card.Address)));
            if (!await TakeOneAsync(pilot.Steps(), cancellationToken))
                await RestAsync(isLeaving, cancellationToken);
        }

        var failure = await server.Store.Failed;
        if (failure is not MemberRejectedException rejected)
        {
            throw new ShardServerException(
                ServerProblem.Disk, $"the node's store has stopped: {failure.Message}", failure);
        }

        if (rejected.IsClone)
            throw Clone(rejected.Message);
        if (rejected.Remedy is { } remedy)
            throw new ShardServerException(ServerProblem.Disk, $"{rejected.Message}. {remedy}", rejected);
        world.Logger.Diverged(config.Name, rejected.Message);
    }

    /// <summary>Spares the others an election, if this node leads.</summary>
    public async Task ResignAsync()
    {
        if (!members.IsLeader)
            return;
        await ObserveAsync(CancellationToken.None);
        using var late = new SafeTimeout(2 * config.ElectionTimeout, world.Time);
        if (pilot.Successor is { } next)
            await TakeOneAsync([new PilotStep(PilotAction.MakeLeader, next, "the leader stops")], late.Token);
    }

    /// <summary>A node that starts, stops or has lost the leader greets the others in every round, which ends their
    /// rest. Only one that falls silent is noticed later.</summary>
    private async Task RestAsync(Func<bool> isLeaving, CancellationToken cancellationToken)
    {
        var (rests, leader) = (0, members.LeaderId);
        do
        {
            await Task.Delay(greetEvery, world.Time, cancellationToken);
        }
        while (++rests < SettledRests && members.LeaderId == leader && !isLeaving() && IsSettled);
    }

    private bool IsSettled =>
        !greeter.HasNews && identity.Card.IsSettled && !server.Store.Failed.IsCompleted && !server.Store.IsLeftBehind
        && lag is null && pilot.IsSettled(server.Members);

    /// <param name="twin">A node of this cluster's ID that this one has removed, and that has removed this one.</param>
    private void CheckRivals(NodeCard? twin)
    {
        var own = identity.Record;
        var listed = greeter.Foreigners.Where(one => peers.Listed.Contains(one.Asked)).Select(one => one.Card).ToList();
        identity.ShowRivals(RivalClusters.Among(own, listed));
        var found = RivalClusters.FindMutual(own, listed) is { } rival
            ? $"its peers have formed two clusters: it is in {own.Cluster:x}, and {rival.Name} at {rival.Address} is in"
                + $" {rival.Record.Cluster:x}"
            : twin is null ? null
            : $"its peers have formed two clusters: it and {twin.Name} at {twin.Address} have removed each other";
        if (found is not null && conflict is null)
            world.Logger.TwoClusters(config.Name, found);
        conflict = found;
        server.Coordination.AdminServices.Conflict = found;
    }

    private void RejectClone(List<NodeAnswer> answers)
    {
        var own = identity.Card;
        if (answers.Find(answer => answer.Card.Id == own.Id)?.Card is { } first && first.Address != own.Address)
            throw Clone($"two processes are one node: the first at {first.Address}, and this one at {own.Address}");
    }

    private ShardServerException Clone(string reason) => new(
        ServerProblem.InUse,
        $"{reason}. {world.Disk?.Place} is a copy of a running node's directory: empty it to add this process as a"
        + " new node.",
        settings: nameof(NodeConfig.DataDirectory));

    /// <summary>One response for each id: see <see cref="Clones"/>.</summary>
    private async Task<List<NodeAnswer>> ObserveAsync(CancellationToken cancellationToken)
    {
        var addresses = server.Members.Select(member => member.Address).Concat(Others()).Prepend(config.Address);
        var answers = (await greeter.GreetAsync(addresses, cancellationToken)).Select(one => one.Answer)
            .GroupBy(answer => answer.Card.Id).Select(Clones.FirstOf).ToList();
        pilot.Observe(server.Members, answers.ConvertAll(answer => answer.Card), world.Time.GetElapsedTime(began));
        return answers;
    }

    /// <summary>Memberless nodes are greeted only while one of them may have to become a member.</summary>
    private IEnumerable<string> Others()
    {
        var unknown = peers.Listed.Except(greeter.Memberless.Find(card => card.Via is not null));
        var wantsAny = identity.Card.Stops || (members.IsLeader && pilot.HasVacancy);
        return unknown.Concat(greeter.Memberless.Find(
            card => !card.NeverMember && (wantsAny || (members.IsLeader && pilot.WantsZoneOf(card)))));
    }

    private async Task<bool> TakeOneAsync(IEnumerable<PilotStep> steps, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var step in steps.TakeWhile(_ => members.IsLeader))
            {
                if (!await AllRespondAsync([.. pilot.VotersToConfirm(step)], cancellationToken))
                    return false;
                if (await TakeAsync(step, cancellationToken) != MemberOutcome.Ok)
                    continue;
                world.Logger.Piloted(step.Action, step.Member.Name, step.Member.Address, step.Reason);
                return true;
            }
        }
        catch (Exception failure) when (failure is RpcException or OperationCanceledException)
        {
            // It may have been taken or not: the next round sees which.
        }

        return false;
    }

    /// <summary>A voter that has just returned could otherwise commit its own removal while others are cut off.
    /// </summary>
    private async Task<bool> AllRespondAsync(List<ClusterMember> voters, CancellationToken cancellationToken)
    {
        if (voters.Count == 0)
            return true;
        var answers = await greeter.GreetOnlyAsync(voters.ConvertAll(voter => voter.Address), cancellationToken);
        return voters.TrueForAll(voter => answers.Exists(one => one.Answer.Card.Id == voter.Id));
    }

    private async ValueTask<MemberOutcome> TakeAsync(PilotStep step, CancellationToken cancellationToken)
    {
        var (id, url) = (step.Member.Id, NodeAddress.UrlOf(step.Member.Address));
        switch (step.Action)
        {
            case PilotAction.Add:
                return await members.AddAsync(id, step.Member.Name, url, cancellationToken);
            case PilotAction.Promote:
                return await members.PromoteAsync(id, cancellationToken);
            case PilotAction.Demote:
                return await members.DemoteAsync(id, cancellationToken);
            case PilotAction.Remove:
                return await members.RemoveAsync(id, cancellationToken);
            case PilotAction.Relocate:
                return await members.UpdateAsync(id, url, cancellationToken);
            default:
                await members.MoveLeaderAsync(id, cancellationToken);
                return MemberOutcome.Ok;
        }
    }
}
