using Divvy.Rpc.Threading;
using Divvy.Store.Replication;
using Microsoft.Extensions.Logging;

namespace Divvy.Store.Node;

/// <summary>Tells a leader when its machine is so oversubscribed that it extends sessions, and logs when that begins
/// and ends. One caller at a time.</summary>
internal sealed class OverloadWatch(Replica replica, ClusterVersion version, ILogger logger)
{
    private bool extendsLeases;

    public bool ExtendsLeases()
    {
        var before = extendsLeases;
        extendsLeases = replica.Leadership.IsLeader && replica.Grace >= LeaseExtensions.FromPause
            && version.AllKnowLeaseExtensions;
        if (extendsLeases && !before)
            logger.LogOversubscribed(PauseEstimate.ExtendedTtl.TotalSeconds);
        else if (before && !extendsLeases)
            logger.LogNoLongerOversubscribed();
        return extendsLeases;
    }
}
