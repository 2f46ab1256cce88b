using Divvy.Rpc.Threading;

namespace Divvy.Store.Node;

/// <summary>Decides which leases a leader on an oversubscribed machine renews for longer than their time to live (R33
/// in docs/design/handoff.md). Reads no clock; guarded by the state's lock.</summary>
/// <remarks>The next leader must keep that promise. So a lease is extended only while the applied log has a checkpoint
/// of the extended time for it, from which any leader counts. The checkpoint is taken back once the ordinary time to
/// live covers what is left of the promise.</remarks>
internal sealed class LeaseExtensions
{
    private static readonly long extendedSeconds = (long)PauseEstimate.ExtendedTtl.TotalSeconds;

    /// <summary>The leases whose holders accept an extension, or that have one.</summary>
    private readonly SortedDictionary<long, Entry> entries = [];

    /// <summary>False: nothing can be due while the leader expects no long pauses. It is set for each new
    /// lease, so that the search has been compiled before a load makes compiling a hundred times slower.</summary>
    private bool mayBeDue;

    /// <summary>The leader expects long pauses, and every member knows this rule.</summary>
    public bool IsOn { get; set; }

    /// <summary>Whether a checkpoint is one of these. Any other is shorter than the time to live.</summary>
    public static bool IsExtension(long checkpointSeconds, long ttlSeconds) => checkpointSeconds > ttlSeconds;

    public void Clear() => entries.Clear();

    /// <summary>A leader that begins to count has found an extension in the log.</summary>
    public void Inherit(long lease, long ttlSeconds, TimeSpan promisedUntil)
    {
        var entry = Track(lease, ttlSeconds);
        entry.IsInLog = true;
        entry.PromisedUntil = promisedUntil;
    }

    public void Forget(long lease) => entries.Remove(lease);

    /// <summary>A checkpoint of the lease has been applied.</summary>
    public void Applied(long lease, long seconds)
    {
        if (!entries.TryGetValue(lease, out var entry))
            return;
        entry.IsInLog = seconds >= extendedSeconds;
        entry.IsProposed = false;
    }

    /// <summary>A checkpoint that was taken has not entered the log.</summary>
    public void Rejected(long lease)
    {
        if (entries.TryGetValue(lease, out var entry))
            entry.IsProposed = false;
    }

    /// <summary>A lease is being renewed. Returns the seconds to grant, and the time before which it must not end.
    /// </summary>
    /// <param name="lease">The lease.</param>
    /// <param name="ttlSeconds">Its time to live.</param>
    /// <param name="mayExtend">Its holder uses the time that a renewal grants.</param>
    /// <param name="now">Now.</param>
    public (long Seconds, TimeSpan PromisedUntil) Renew(long lease, long ttlSeconds, bool mayExtend, TimeSpan now)
    {
        if (mayExtend && ttlSeconds < extendedSeconds)
            Track(lease, ttlSeconds);
        if (!entries.TryGetValue(lease, out var entry))
            return (ttlSeconds, TimeSpan.Zero);
        var isExtended = mayExtend && IsOn && entry is { IsInLog: true, IsProposed: false };
        if (isExtended && entry.PromisedUntil < now + PauseEstimate.ExtendedTtl)
            entry.PromisedUntil = now + PauseEstimate.ExtendedTtl;
        return (isExtended ? extendedSeconds : ttlSeconds, entry.PromisedUntil);
    }

    /// <summary>The checkpoints to propose, at most so many. One of 0 seconds takes an extension back.</summary>
    public List<(long Id, long Seconds)> TakeCheckpoints(TimeSpan now, int limit)
    {
        List<(long, long)> due = [];
        if (!IsOn && !mayBeDue)
            return due;
        mayBeDue = false;
        foreach (var (lease, entry) in entries)
        {
            if (due.Count < limit && IsDue(entry, now))
            {
                entry.IsProposed = true;
                due.Add((lease, entry.IsInLog ? 0 : extendedSeconds));
            }

            mayBeDue |= entry.IsInLog || entry.IsProposed;
        }

        return due;
    }

    private bool IsDue(Entry entry, TimeSpan now) =>
        !entry.IsProposed && (entry.IsInLog ? !IsOn && entry.PromisedUntil <= now + entry.Ttl : IsOn);

    private Entry Track(long lease, long ttlSeconds)
    {
        if (entries.TryGetValue(lease, out var entry))
            return entry;
        entry = new(TimeSpan.FromSeconds(ttlSeconds));
        entries[lease] = entry;
        mayBeDue = true;
        return entry;
    }

    private sealed class Entry(TimeSpan ttl)
    {
        public TimeSpan Ttl => ttl;

        /// <summary>The applied log has its extension.</summary>
        public bool IsInLog { get; set; }

        /// <summary>A checkpoint that changes that is on its way through the log.</summary>
        public bool IsProposed { get; set; }

        public TimeSpan PromisedUntil { get; set; }
    }
}
