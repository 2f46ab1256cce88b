using Divvy.Consensus.Auth;
using Divvy.Consensus.Raft;
using Divvy.Consensus.State;
using Divvy.Store.Node;
using Divvy.Store.Peers;

namespace Divvy.Store;

/// <summary>The members of a store's cluster as one of them knows them, and changes to them. A change that gets no
/// response throws <see cref="Rpc.RpcException"/>. Thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StoreMembers
{
    private readonly StoreNode node;

    internal StoreMembers(StoreNode node) => this.node = node;

    public IReadOnlyList<MemberInformation> All => node.Information().Members;

    /// <summary>Whether this member believes that it leads.</summary>
    public bool IsLeader => node.Leadership.IsLeader;

    /// <summary>The member that this one believes to lead; 0: none.</summary>
    internal ulong LeaderId => node.Leadership.Leader.Value;

    internal GuestRequests Guests => node.Guests;

    /// <summary>True is for ever.</summary>
    public bool WasRemoved(ulong id) => node.WasRemoved(new NodeId(id));

    /// <summary>Adds a learner under an id of the caller's choice.</summary>
    public ValueTask<MemberOutcome> AddAsync(ulong id, string name, string url, CancellationToken cancellationToken) =>
        node.Members.AddAsync(new MemberRecord(new NodeId(id), name, [url], []), asLearner: true, cancellationToken);

    public ValueTask<MemberOutcome> PromoteAsync(ulong id, CancellationToken cancellationToken) =>
        node.Members.PromoteAsync(new NodeId(id), cancellationToken);

    /// <summary>Makes a voter a learner: it keeps its data, and no longer counts for a quorum.</summary>
    public ValueTask<MemberOutcome> DemoteAsync(ulong id, CancellationToken cancellationToken) =>
        node.Members.DemoteAsync(new NodeId(id), cancellationToken);

    /// <summary>Asks all members whether their disks respond, and returns a sentence for each that does not. Members
    /// that have not responded when the token is cancelled are left out.</summary>
    public Task<IReadOnlyList<string>> FindDiskProblemsAsync(CancellationToken cancellationToken) =>
        node.DiskReports.CollectAsync(cancellationToken);

    public ValueTask<MemberOutcome> RemoveAsync(ulong id, CancellationToken cancellationToken) =>
        node.Members.RemoveAsync(new NodeId(id), cancellationToken);

    /// <summary>Gives a member another peer URL.</summary>
    public async ValueTask<MemberOutcome> UpdateAsync(ulong id, string url, CancellationToken cancellationToken)
    {
        var command = new MemberUpdateCommand(new NodeId(id), [url]);
        var result = await node.ProposeAsync(command, Caller.Internal, cancellationToken).ConfigureAwait(false);
        return ((MemberResult)result).Outcome;
    }

    /// <summary>Hands this member's leadership to a voter, and waits until that has it.</summary>
    public ValueTask MoveLeaderAsync(ulong id, CancellationToken cancellationToken) =>
        node.Members.MoveLeaderAsync(new NodeId(id), cancellationToken);
}
