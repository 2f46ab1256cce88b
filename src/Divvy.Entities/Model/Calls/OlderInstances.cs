using Divvy.Entities.Protocol;

namespace Divvy.Entities;

/// <summary>Tracks whether processes that know no request records take part in a namespace, as they do during a
/// rolling upgrade. They recognize a repeated HTTP request only by receipts at the entities, so those are kept too.
/// Thread-safe.</summary>
internal sealed class OlderInstances(TimeProvider time, TimeSpan memory)
{
    private long lastSeen = long.MinValue;

    public bool MayBePresent =>
        Volatile.Read(ref lastSeen) is not long.MinValue and var seen && time.GetElapsedTime(seen) < memory;

    /// <summary>Notes the protocol that a request or reply states.</summary>
    public void Observe(int protocol)
    {
        if (protocol < EntityRequest.CurrentProtocol)
            Volatile.Write(ref lastSeen, time.GetTimestamp());
    }
}
