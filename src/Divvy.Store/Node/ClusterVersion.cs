using System.Buffers.Binary;
using System.Collections.Concurrent;
using Divvy.Consensus.Raft;
using Divvy.Store.Replication;

namespace Divvy.Store.Node;

/// <summary>Finds out whether every member has <see cref="ApiVersion.Current"/>. A client turns features on by the
/// version of one member and then uses any of them, so until then all report the earlier version. Thread-safe.
/// </summary>
/// <remarks>Nothing of this is in the log, which earlier releases must be able to apply. A member is asked whenever it
/// connects, and responds with the members that it knows to be current. A member that restarts while another is down
/// therefore learns of that one from the rest.</remarks>
internal sealed class ClusterVersion(
    NodeId self, GuardedState state, Replica replica, Func<bool> offersValueTables, TimeProvider time)
{
    /// <summary>No <see cref="LeaderQuestion"/> begins with this byte; earlier releases reject it.</summary>
    private static readonly byte[] request = [0x41];

    /// <summary>Follows the members in a response. Earlier releases ignore it, and do not send it.</summary>
    private const byte KnowsExtensions = 1;

    /// <summary>In the same place, from a member that can also hold value tables.</summary>
    private const byte KnowsValueTables = 2;

    private static readonly TimeSpan interval = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<NodeId, bool> isCurrent = new() { [self] = true };
    private readonly ConcurrentDictionary<NodeId, bool> knowsExtensions = new() { [self] = true };
    private TimeSpan repeatedAt;

    /// <summary>Whether every member has said itself that it keeps <see cref="LeaseExtensions"/> as a leader.</summary>
    public bool AllKnowLeaseExtensions =>
        state.Members().Members.TrueForAll(member => knowsExtensions.GetValueOrDefault(member.Id));

    /// <summary>A member that was added and has never started does not count.</summary>
    public string Text =>
        state.Members().Members.TrueForAll(member => member.Name.Length == 0 || isCurrent.GetValueOrDefault(member.Id))
            ? ApiVersion.Current
            : ApiVersion.Earlier;

    /// <summary>The same without its patch level, as etcd reports the versions of its cluster and storage.</summary>
    public string Storage => $"{ApiVersion.MinorOf(Text)}.0";

    public static bool IsRequest(ReadOnlyMemory<byte> data) => data.Span.SequenceEqual(request);

    public ReadOnlyMemory<byte> Respond()
    {
        var current = state.Members().Members.FindAll(member => isCurrent.GetValueOrDefault(member.Id));
        var response = new byte[(current.Count * sizeof(ulong)) + 1];
        response[^1] = offersValueTables() ? KnowsValueTables : KnowsExtensions;
        foreach (var (index, member) in current.Index())
            BinaryPrimitives.WriteUInt64LittleEndian(response.AsSpan(index * sizeof(ulong)), member.Id.Value);
        return response;
    }

    /// <summary>Asks a member that has connected, because its process can be of another release now.</summary>
    public void Ask(NodeId peer) => _ = Task.Run(() => AskAsync(peer));

    /// <summary>Repeats the questions that failed, because a member may only have been slow. One caller at a time.
    /// </summary>
    public void Poll()
    {
        if (replica.Now - repeatedAt < interval)
            return;
        repeatedAt = replica.Now;

        // A member that may have to extend leases also asks those that it has not heard from.
        var isCalm = replica.Grace == TimeSpan.Zero;
        foreach (var member in state.Members().Members.Where(one => !isCurrent.GetValueOrDefault(one.Id, isCalm)))
            Ask(member.Id);
    }

    /// <summary>Asks every member now whether it can hold value tables. One that does not respond cannot.</summary>
    /// <exception cref="Rpc.RpcException">There is no quorum.</exception>
    public async Task<bool> AllKnowValueTablesAsync()
    {
        // This member might not have heard of one that was just added.
        await replica.ReadBarrierAsync().ConfigureAwait(false);
        using var limit = new CancellationTokenSource(interval, time);
        try
        {
            foreach (var member in state.Members().Members)
            {
                var response = member.Id == self
                    ? Respond()
                    : await replica.AskPeerAsync(member.Id, request, limit.Token).ConfigureAwait(false);
                if (response.Length % sizeof(ulong) == 0 || response.Span[^1] < KnowsValueTables)
                    return false;
            }

            return true;
        }
        catch (Exception failure) when (IsUnanswered(failure))
        {
            return false;
        }
    }

    private static bool IsUnanswered(Exception failure) =>
        failure is PeerUnavailableException or OperationCanceledException or ObjectDisposedException;

    private async Task AskAsync(NodeId peer)
    {
        using var limit = new CancellationTokenSource(interval, time);
        try
        {
            var known = await replica.AskPeerAsync(peer, request, limit.Token).ConfigureAwait(false);
            isCurrent[peer] = true;
            knowsExtensions[peer] = known.Length % sizeof(ulong) > 0;
            for (; known.Length >= sizeof(ulong); known = known[sizeof(ulong)..])
                isCurrent.TryAdd(new NodeId(BinaryPrimitives.ReadUInt64LittleEndian(known.Span)), true);
        }
        catch (Exception failure) when (IsUnanswered(failure))
        {
            isCurrent[peer] = false;
            knowsExtensions[peer] = false;
        }
    }
}
