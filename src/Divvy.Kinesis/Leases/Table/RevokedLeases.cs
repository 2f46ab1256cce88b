using System.Collections.Concurrent;
using Divvy.Core.Streams;

namespace Divvy.Streams.Leases.Table;

/// <summary>Times the leases of a former stream that were taken from their holders. Such a row no longer names its
/// holder, which can rely on its last renewal for one more lease duration. Thread-safe.</summary>
internal sealed class RevokedLeases(TableLeaseStoreOptions options)
{
    private readonly ConcurrentDictionary<(string Key, long? Epoch, long Counter), long> firstSeenAt = [];

    /// <summary>Whether a worker can still believe that it holds the lease, so that its key must not be reused.
    /// </summary>
    public bool MayBeHeld(StreamLease former)
    {
        // A lease that its holder has finished keeps that owner.
        if (!former.IsFinished || former.Holder is not null)
            return false;
        var time = options.TimeProvider;
        var since = firstSeenAt.GetOrAdd((former.Key, former.StreamEpoch, former.Counter), time.GetTimestamp());
        return time.GetElapsedTime(since) < options.LeaseDuration;
    }

    /// <summary>Starts the time of all these leases at once, and not when each is reached.</summary>
    public void Observe(IEnumerable<StreamLease> former)
    {
        foreach (var lease in former)
            MayBeHeld(lease);
    }

    /// <summary>Call it when no former lease is left.</summary>
    public void Clear() => firstSeenAt.Clear();
}
