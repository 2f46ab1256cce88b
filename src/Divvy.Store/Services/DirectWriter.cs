using Divvy.Consensus;
using Divvy.Consensus.Auth;
using Divvy.Consensus.Mvcc;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Divvy.Store.Node;
using Divvy.Store.Replication;

namespace Divvy.Store.Services;

/// <summary>Proposes a command of the member's own process without a call, a copy or a response message. Thread-safe.
/// </summary>
internal sealed class DirectWriter(
    StoreNode node, RequestLimits limits, TimeSpan timeout, bool isForLearners, TimeProvider time)
{
    /// <summary>Returns the revision, or null if the compares failed or the store rejected the transaction. An ordinary
    /// call tells why. The store keeps the arrays of the values, and the caller limits their size.</summary>
    /// <exception cref="RpcException">Unavailable: the outcome is unknown.</exception>
    public async Task<long?> TryAsync(TxnRequest request)
    {
        var txn = request.ToOperation();
        if (RequestRules.Check(txn, limits.MaxTxnOperations) != MvccOutcome.Ok)
            return null;
        var result = await TryProposeAsync(txn).ConfigureAwait(false);
        return result is TxnResult { Outcome: MvccOutcome.Ok, Succeeded: true } done ? done.Revision : null;
    }

    /// <summary>Returns the result, or null if the command has not reached the log.</summary>
    /// <exception cref="RpcException">Unavailable: the outcome is unknown.</exception>
    public async Task<StoreResult?> TryProposeAsync(MvccCommand command)
    {
        if (!node.HasLeader || (node.IsLearner && !isForLearners) || !node.HasRoom)
            return null;
        try
        {
            // A proposal's own time limit applies only once the log's thread has taken it.
            return await node.ProposeAsync(command, Caller.Internal, CancellationToken.None).AsTask()
                .WaitAsync(timeout, time).ConfigureAwait(false);
        }
        catch (RpcException rejection) when (rejection.Code == RpcStatusCode.ResourceExhausted)
        {
            return null;
        }
        catch (Exception late) when (late is TimeoutException or RpcException { Code: RpcStatusCode.DeadlineExceeded })
        {
            throw ReplicaErrors.TimedOut();
        }
    }
}
