using Divvy.Consensus.State;
using Divvy.Node.Clustering;
using Divvy.Rpc;
using Divvy.Server;
using Divvy.Store;
using Divvy.Store.Peers;

namespace Divvy.Node.Life;

/// <summary>A node's rounds while it is a member: greets the others, and takes the steps of the
/// <see cref="Autopilot"/> while its store leads.</summary>
internal sealed class MemberLoop(
    NodeConfig config, NodeServer server, NodeIdentity identity, PeerBook peers, Greeter greeter, INodeWorld world)
{
    private static readonly TimeSpan greetEvery = TimeSpan.FromMilliseconds(400);

    private readonly Autopilot pilot = new(server.Store.MemberId, config.DeadAfter);
    private readonly StoreMembers members = server.Store.Members;
    private readonly long began = world.Time.GetTimestamp();

    /// <summary>Returns when the node has been removed from the cluster.</summary>
    /// <exception cref="ShardServerException">The store's disk has failed.</exception>
    public async Task RunAsync(PeerDoor door, Func<bool> isLeaving, CancellationToken cancellationToken)
    {
        while (!server.Store.Failed.IsCompleted)
        {
            if (server.Store.Ready.IsCompletedSuccessfully)
                identity.Enter(isLeaving() ? NodePhase.Leaving : NodePhase.Ready);
            var answers = await ObserveAsync(cancellationToken);
            if (answers.Exists(answer => answer.IsRemoved))
                return;
            foreach (var answer in answers)
                door.Locate(answer.Card.Id, new Uri(NodeAddress.UrlOf(answer.Card.Address)));
            if (!await TakeOneAsync(pilot.Steps(), cancellationToken))
                await Task.Delay(greetEvery, world.Time, cancellationToken);
        }

        var failure = await server.Store.Failed;
        throw new ShardServerException(ServerProblem.Disk, $"the node's store has stopped: {failure.Message}", failure);
    }

    /// <summary>Spares the others an election, if this node leads.</summary>
    public async Task ResignAsync()
    {
        if (!members.IsLeader)
            return;
        await ObserveAsync(CancellationToken.None);
        using var late = new CancellationTokenSource(2 * config.ElectionTimeout, world.Time);
        if (pilot.Successor is { } next)
            await TakeOneAsync([new PilotStep(PilotAction.MakeLeader, next, "the leader stops")], late.Token);
    }

    private async Task<List<NodeAnswer>> ObserveAsync(CancellationToken cancellationToken)
    {
        var addresses = server.Members.Select(member => member.Address).Concat(peers.Listed).Prepend(config.Address);
        var answers = (await greeter.GreetAsync(addresses, cancellationToken)).ConvertAll(one => one.Answer);
        pilot.Observe(server.Members, answers.ConvertAll(answer => answer.Card), world.Time.GetElapsedTime(began));
        return answers;
    }

    private async Task<bool> TakeOneAsync(IEnumerable<PilotStep> steps, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var step in steps.TakeWhile(_ => members.IsLeader))
            {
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

    private async ValueTask<MemberOutcome> TakeAsync(PilotStep step, CancellationToken cancellationToken)
    {
        var (id, url) = (step.Member.Id, NodeAddress.UrlOf(step.Member.Address));
        switch (step.Action)
        {
            case PilotAction.Add:
                return await members.AddAsync(id, step.Member.Name, url, cancellationToken);
            case PilotAction.Promote:
                return await members.PromoteAsync(id, cancellationToken);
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
