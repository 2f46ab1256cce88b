using Divvy.Client.Storage.Leases;
using Divvy.Rpc.Threading;

namespace Divvy.Node.Life;

/// <summary>Renews the lease of a cluster without disks on a dedicated thread, while the rounds of the
/// <see cref="LeaseLoop"/> wait for a starved thread pool. A node that starts meanwhile would otherwise replace the
/// running cluster. Thread-safe.</summary>
/// <param name="ledCluster">Returns the cluster whose store this node leads, or null. Only a quorum renews (D2).
/// </param>
/// <param name="time">The clock.</param>
internal sealed class SpareLeaseRenewal(Func<string?> ledCluster, TimeProvider time)
{
    private static readonly TimeSpan interval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan lateAfter = TimeSpan.FromSeconds(2);

    /// <summary>A cluster whose pools never recover must be replaced. Sessions are renewed for as long.</summary>
    private static readonly TimeSpan longest = TimeSpan.FromSeconds(12);

    private long lastRound = time.GetTimestamp();

    public void NoteRound() => Volatile.Write(ref lastRound, time.GetTimestamp());

    public void Start(IBlockingLeaseTable table, CancellationToken stopped) => _ = DedicatedThread.Run(
        "divvy database",
        () =>
        {
            while (!stopped.WaitHandle.WaitOne(interval))
                RenewIfLate(table);
        });

    public void RenewIfLate(IBlockingLeaseTable table)
    {
        var silence = time.GetElapsedTime(Volatile.Read(ref lastRound));
        try
        {
            if (silence >= lateAfter && silence <= longest && ledCluster() is { } cluster)
                table.RenewBlocking(cluster);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // The rounds report the failures of the database, and the next attempt may succeed.
        }
    }
}
