using Divvy.Consensus.Mvcc;

namespace Divvy.Store.Node;

/// <summary>What requests are held to before they reach the log.</summary>
internal sealed record RequestLimits(int MaxBytes, int MaxTxnOperations, long MinLeaseSeconds)
{
    /// <summary>Those of the process that the store is part of. It cuts its writes to etcd's usual limits, whatever
    /// clients are allowed, and its sessions are as short as its operator has chosen.</summary>
    public RequestLimits ForOwnProcess() => new(
        Math.Max(MaxBytes, MemberOptions.DefaultRequestBytes),
        Math.Max(MaxTxnOperations, RequestRules.DefaultMaxTxnOperations),
        MinLeaseSeconds: 1);
}
