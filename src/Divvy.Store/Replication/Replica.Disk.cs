using System.Globalization;

namespace Divvy.Store.Replication;

/// <summary>What a member does while its disk hangs: see <see cref="StallDetector"/>.</summary>
internal sealed partial class Replica
{
    private readonly StallDetector stall;
    private volatile string? diskProblem;
    private volatile string? leftBehind;

    /// <summary>What is wrong with the disk, for operators; null: it responds.</summary>
    public string? DiskProblem => diskProblem;

    /// <summary>The cluster goes on without this member. Until its disk responds, it rejects all requests, including
    /// lease renewals: its clients move to other members, and a node's session expires.</summary>
    public bool IsLeftBehind => leftBehind is not null;

    /// <summary>Why requests are rejected now; null: they are not.</summary>
    public Rpc.RpcException? Rejection => leftBehind is { } problem ? ReplicaErrors.DiskStalled(problem) : null;

    /// <summary>Once a tick. The lock is held.</summary>
    private void WatchDisk()
    {
        if (options.Disk is not { } disk)
            return;
        stall.Tick(writer.HasWork || HasGathered, writer.Steps + disk.Syncs, raft.CommittedIndex > AppliedIndex);
        diskProblem = !stall.IsStalled ? null : diskProblem ?? string.Create(
            CultureInfo.InvariantCulture,
            $"the disk does not respond: a write to {disk.Place} has taken more than {stall.Limit.TotalSeconds:0.#} s");
        leftBehind = stall.IsLeftBehind ? diskProblem : null;
        raft.Abstain(stall.IsLeftBehind);
        // The log's thread would offer them. Whether the others can commit them shows who is to blame.
        if (stall.IsStalled)
            OfferGathered();
    }
}
