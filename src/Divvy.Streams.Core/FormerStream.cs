namespace Divvy.Core.Streams;

/// <summary>
/// Finds the leases of a stream that was deleted and re-created with the same name. Shards are numbered from 0 in each
/// stream, so the leases of the former one fit the shards of the new one by name: finished ones keep those from being
/// read, and checkpoints name records that never were.
/// <para><b>By time.</b> A lease that records an earlier stream creation time belongs to a former stream. One with a
/// later time was written by a worker that knows more than this one.</para>
/// <para><b>By contradiction</b>, for leases that record no time. A shard that takes records has neither an end nor
/// children, its hash keys never change, and no record's sequence number lies below its shard's first. A listing can be
/// a moment older than a lease, so that this has to be seen again before it counts (<see cref="IsCertain"/>).</para>
/// <para>When one lease is identified, those that neither record a time nor contradict the listing are of the former
/// stream as well, unless their checkpoint lies in the shard as it is now: a shard that was closed again meanwhile
/// looks just like a finished one. Records may be processed twice by that, but none is left out.</para>
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FormerStream
{
    private readonly Dictionary<string, StreamShard> shards;
    private readonly HashSet<string> parents;
    private readonly long? epoch;

    private FormerStream(IReadOnlyList<StreamShard> listed, IReadOnlyList<StreamLease> leases, long? epoch)
    {
        this.epoch = epoch;
        shards = listed.ToDictionary(static shard => shard.Id, StringComparer.Ordinal);
        parents = [.. listed.SelectMany(static shard => shard.Parents)];
        if (listed.Count == 0)
            return;
        var judged = leases.OrderBy(static lease => lease.Key, StringComparer.Ordinal).ToLookup(Judge);
        IsCertain = judged[Verdict.Earlier].Any();
        if (IsCertain || judged[Verdict.Contradicts].Any())
            Leases = [.. judged[Verdict.Unknown], .. judged[Verdict.Contradicts], .. judged[Verdict.Earlier]];
    }

    private enum Verdict
    {
        Present,
        Unknown,
        Contradicts,
        Earlier,
    }

    /// <summary>The former stream's leases, parents before children. The leases that identify it come last, so that an
    /// interrupted replacement in this order can find the rest again.</summary>
    public IReadOnlyList<StreamLease> Leases { get; } = [];

    /// <summary>Whether a lease's creation time proves it, rather than a conflict with a possibly stale
    /// listing.</summary>
    public bool IsCertain { get; }

    /// <summary>Compares the leases with the listed shards.</summary>
    /// <param name="listed">All shards of the stream. Empty while it is being created, which proves nothing.</param>
    /// <param name="leases">The leases under the stream's name, finished ones too.</param>
    /// <param name="epoch">When the stream was created, in seconds since 1970; null: not known.</param>
    public static FormerStream Find(
        IReadOnlyList<StreamShard> listed, IReadOnlyList<StreamLease> leases, long? epoch) =>
        new(listed, leases, epoch);

    /// <summary>Where the shards of the new stream start. Never after the newest record, because the application was
    /// already running and must read everything in the new stream.</summary>
    public static Checkpoint BeginningOfNext(Checkpoint initial) => ShardSync.BeginningOfChild(initial, []);

    /// <summary>Returns the new stream's lease that replaces a former one. The holder stays the owner, because it may
    /// still be reading. It finds the counter two ahead, which none of its own writes causes, stops, and takes the
    /// lease again.</summary>
    public static StreamLease Replace(StreamLease former, StreamLease next) => next with
    {
        Owner = former.IsFinished ? former.YieldingOwner : former.Holder,
        Counter = former.Counter + 2,
    };

    /// <summary>Marks a former stream's lease as finished, so that no worker takes it. Its holder may still be
    /// reading, so the row names it as yielding, unlike a lease that was read to its end.</summary>
    public static StreamLease End(StreamLease former) => former with
    {
        YieldingOwner = former.Holder,
        Checkpoint = Checkpoint.ShardEnd,
        Counter = former.Counter + 2,
    };

    private Verdict Judge(StreamLease lease)
    {
        if (lease.StreamEpoch is { } own && epoch is { } now)
            return own < now ? Verdict.Earlier : Verdict.Present;
        if (lease.Parents.Any(parent => IsOpen(StreamIdentity.ShardOf(parent))))
            return Verdict.Contradicts;
        var id = StreamIdentity.ShardOf(lease.Key);
        if (lease.HashKeys is { } keys && shards.TryGetValue(id, out var listed) && listed.HashKeys != keys)
            return Verdict.Contradicts;
        if (lease.IsFinished)
            return IsOpen(id) ? Verdict.Contradicts : Verdict.Unknown;
        if (!lease.Checkpoint.IsRecord || shards.GetValueOrDefault(id)?.FirstSequenceNumber is not { } first)
            return Verdict.Unknown;
        return lease.Checkpoint.IsBefore(new Checkpoint(first)) ? Verdict.Contradicts : Verdict.Present;
    }

    private bool IsOpen(string shard) =>
        shards.TryGetValue(shard, out var listed) && !listed.IsClosed && !parents.Contains(shard);
}
