using Divvy.Rpc.Threading;
using Divvy.Store.Replication;
using Microsoft.Extensions.Logging;

namespace Divvy.Store.Node;

/// <summary>Tells a leader when its machine is so oversubscribed that it extends sessions, and logs when that begins
/// and ends. One caller at a time.</summary>
internal sealed class OverloadWatch(Replica replica, ClusterVersion version, ILogger logger)
{
    private bool wasExtending;

    /// <summary>The members are looked at first, so that this code has run before it is needed.</summary>
    public bool ExtendsLeases =>
        replica.Leadership.IsLeader && version.AllKnowLeaseExtensions && replica.Grace >= PauseEstimate.ExtendsFrom;

    /// <summary>Logs a change. Under load, that can take a second, so the extensions come first.</summary>
    public void Report(bool isExtending)
    {
        if (isExtending && !wasExtending)
            logger.LogOversubscribed(PauseEstimate.ExtendedTtl.TotalSeconds);
        else if (wasExtending && !isExtending)
            logger.LogNoLongerOversubscribed();
        wasExtending = isExtending;
    }
}
