using Divvy.Entities.Protocol;

namespace Divvy.Entities;

/// <summary>Tracks whether processes that know no request records take part in a namespace, as they do during a
/// rolling upgrade. They recognize a repeated HTTP request only by receipts at the entities, so those are kept too.
/// Thread-safe.</summary>
internal sealed class OlderInstances(TimeProvider time, TimeSpan memory)
{
    private long lastSeen = long.MinValue;
    private long lastSeenWithoutSeeds = long.MinValue;
    private long lastSeenGuessing = long.MinValue;
    private long lastSeenWithoutKeys = long.MinValue;
    private long lastOwnerWithoutKeys = long.MinValue;

    /// <summary>Returns the Unix time until which other instances have seen version 0.3.0; 0: they have not. The
    /// instance that is upgraded last never meets that version itself.</summary>
    public Func<long> ReadRecordedMs { get; set; } = static () => 0;

    /// <summary>The same for version 0.4.0.</summary>
    public Func<long> ReadVersion4Ms { get; set; } = static () => 0;

    public bool MayBePresent => IsRecent(Volatile.Read(ref lastSeen));

    /// <summary>Whether a shard can move to or from an owner that derives identifiers from a call's key alone.
    /// </summary>
    public bool MayLackSeeds => IsRecent(Volatile.Read(ref lastSeenWithoutSeeds));

    /// <summary>Whether an owner may ignore a cause, so that two runs of a turn would have different identifiers. The
    /// same protocol has added seeds and causes.</summary>
    public bool MayLackCauses => MayLackSeeds;

    /// <summary>Whether a repeated HTTP request can reach a process that tells callers apart by lists of words.
    /// </summary>
    public bool MayGuessCallers => IsRecent(Volatile.Read(ref lastSeenGuessing)) || IsRecordRecent(ReadRecordedMs());

    /// <summary>Whether a shard can move to or from an owner that knows no compact receipts and no waits.</summary>
    public bool MayLackKeyReceipts => IsRecent(Volatile.Read(ref lastOwnerWithoutKeys))
        || IsRecordRecent(Math.Max(ReadVersion4Ms(), ReadRecordedMs()));

    /// <summary>Whether a repeated HTTP request can reach a process that looks only for its record.</summary>
    public bool MayNeedRecords => IsRecent(Volatile.Read(ref lastSeenWithoutKeys)) || MayLackKeyReceipts;

    /// <summary>An owner has reported <see cref="MayNeedRecords"/>.</summary>
    public void NoteNeedOfRecords() => Volatile.Write(ref lastSeenWithoutKeys, time.GetTimestamp());

    /// <summary>Notes the protocol that a request states.</summary>
    public void Observe(int protocol)
    {
        if (protocol < EntityRequest.RecordsProtocol)
            Volatile.Write(ref lastSeen, time.GetTimestamp());
        if (protocol < EntityRequest.CallersProtocol)
            Volatile.Write(ref lastSeenGuessing, time.GetTimestamp());
        if (protocol < EntityRequest.KeysProtocol)
            NoteNeedOfRecords();
    }

    /// <summary>Notes the protocol that a reply states.</summary>
    public void ObserveOwner(int protocol)
    {
        Observe(protocol);
        if (protocol < EntityRequest.SeedsProtocol)
            Volatile.Write(ref lastSeenWithoutSeeds, time.GetTimestamp());
        if (protocol < EntityRequest.KeysProtocol)
            Volatile.Write(ref lastOwnerWithoutKeys, time.GetTimestamp());
    }

    private bool IsRecordRecent(long untilMs) =>
        untilMs > 0 && time.GetUtcNow().ToUnixTimeMilliseconds() - untilMs < memory.TotalMilliseconds;

    private bool IsRecent(long seen) => seen != long.MinValue && time.GetElapsedTime(seen) < memory;
}
