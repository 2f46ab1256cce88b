namespace Divvy.Client.Storage.Leases;

/// <summary>A lease table that can also renew on the calling thread, without the thread pool.</summary>
internal interface IBlockingLeaseTable
{
    /// <summary>Makes one attempt to set the heartbeat of a cluster's leases that have not expired.</summary>
    void RenewBlocking(string cluster);
}
