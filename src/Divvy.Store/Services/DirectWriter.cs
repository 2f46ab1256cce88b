using Divvy.Consensus.Auth;
using Divvy.Consensus.Mvcc;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Divvy.Store.Node;
using Divvy.Store.Replication;

namespace Divvy.Store.Services;

/// <summary>Proposes a transaction of the member's own process without a call, a copy or a response message. The log
/// entry is that of any transaction, so earlier versions can follow. Thread-safe.</summary>
internal sealed class DirectWriter(
    StoreNode node, RequestLimits limits, TimeSpan timeout, bool isForLearners, TimeProvider time)
{
    /// <summary>Returns the revision, or null if the compares failed or the store rejected the transaction. An ordinary
    /// call tells why. The store keeps the arrays of the values, and the caller limits their size.</summary>
    /// <exception cref="RpcException">Unavailable: the outcome is unknown.</exception>
    public async Task<long?> TryAsync(TxnRequest request)
    {
        var txn = request.ToOperation();
        if (!node.HasLeader || (node.IsLearner && !isForLearners) || !node.HasRoom
            || RequestRules.Check(txn, limits.MaxTxnOperations) != MvccOutcome.Ok)
            return null;
        try
        {
            // A proposal's own time limit applies only once the log's thread has taken it.
            var result = await node.ProposeAsync(txn, Caller.Internal, CancellationToken.None).AsTask()
                .WaitAsync(timeout, time).ConfigureAwait(false);
            return result is TxnResult { Outcome: MvccOutcome.Ok, Succeeded: true } done ? done.Revision : null;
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
