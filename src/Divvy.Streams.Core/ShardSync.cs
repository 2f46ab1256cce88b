namespace Divvy.Core.Streams;

/// <summary>
/// Which leases are missing, given the shards of a stream and the leases there are.
/// <para>A shard is processed after its parents, so only the earliest generation that is not processed gets leases; its
/// children get theirs when it is finished. A parent that neither has a lease nor is listed is gone, and does not hold
/// its children up; of a merged shard both parents have to be finished or gone. When parents need not come first, all
/// shards get leases at once.</para>
/// <para>A shard needs none when one of its descendants has one and none of its ancestors: the application began after
/// it, or finished it and removed its lease, which it does from the oldest on. With an ancestor that has a lease the
/// shard has never had one, whatever its descendants have. So a lease may only be created when those of the shard's
/// ancestors are there (<see cref="Generations"/>): whoever is interrupted would leave one out for ever.</para>
/// <para><b>Where a shard begins.</b> The initial position applies for the shards that there are when it begins. A
/// shard that came from one of these continues its records, so it begins at its oldest one: starting after the newest
/// would skip records written before it was noticed. With <see cref="Checkpoint.AtTimestamp"/> the time holds for it
/// too until a record of its ancestors is known to be processed: the time may lie later than the shard's
/// beginning.</para>
/// <para>The operation is idempotent, and a stale listing cannot cause an extra lease: rows are created only where none
/// exists.</para>
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ShardSync
{
    private readonly Dictionary<string, StreamShard> shards = new(StringComparer.Ordinal);
    private readonly Dictionary<string, StreamLease> leases = new(StringComparer.Ordinal);
    private readonly HashSet<string> covered = new(StringComparer.Ordinal);
    private readonly Checkpoint initial;
    private readonly bool begins;

    private ShardSync(IEnumerable<StreamShard> shards, IReadOnlyList<StreamLease> leases, Checkpoint initial)
    {
        this.initial = initial;
        begins = leases.All(lease => lease.Checkpoint == initial);
        foreach (var shard in shards)
            this.shards[shard.Id] = shard;
        foreach (var lease in leases)
            this.leases[StreamIdentity.ShardOf(lease.Key)] = lease;
        foreach (var (shard, lease) in this.leases)
        {
            covered.UnionWith(Ancestors(this.shards.TryGetValue(shard, out var listed)
                ? listed.Parents
                : lease.Parents.Select(StreamIdentity.ShardOf)));
        }
    }

    /// <summary>The leases to create.</summary>
    /// <param name="listed">All shards the stream has, closed ones too.</param>
    /// <param name="leases">The leases of this stream, finished ones too.</param>
    /// <param name="parentsFirst">Whether shards wait for their parents.</param>
    /// <param name="initial">Where an application that has no lease yet begins: <see cref="Checkpoint.TrimHorizon"/>,
    /// <see cref="Checkpoint.Latest"/> or <see cref="Checkpoint.AtTimestamp"/>.</param>
    /// <param name="keyOf">The lease key of a shard.</param>
    public static IReadOnlyList<StreamLease> Missing(
        IReadOnlyList<StreamShard> listed,
        IReadOnlyList<StreamLease> leases,
        bool parentsFirst,
        Checkpoint initial,
        Func<string, string> keyOf)
    {
        var sync = new ShardSync(listed, leases, initial);
        var awaited = sync.begins && initial == Checkpoint.Latest ? sync.Awaited() : [];
        var missing = new List<StreamLease>();
        foreach (var shard in listed.OrderBy(static shard => shard.Id, StringComparer.Ordinal))
        {
            if (sync.leases.ContainsKey(shard.Id))
                continue;
            var known = sync.LeasedAncestors(shard);
            if (known.Count == 0 && sync.covered.Contains(shard.Id))
                continue;
            var isNeeded = known.Count == 0 && sync.begins && initial == Checkpoint.Latest
                ? !shard.IsClosed || awaited.Contains(shard.Id)
                : !parentsFirst || sync.IsReady(shard);
            if (isNeeded)
                missing.Add(LeaseOf(shard, sync.BeginningOf(known), keyOf));
        }

        return missing;
    }

    /// <summary>Missing leases in the order in which they are to be created: those of one part after all of the parts
    /// before it.</summary>
    public static IEnumerable<IReadOnlyList<StreamLease>> Generations(IEnumerable<StreamLease> missing)
    {
        var left = missing.ToList();
        while (left.Count > 0)
        {
            var keys = left.Select(static lease => lease.Key).ToHashSet(StringComparer.Ordinal);
            var isNext = left.ToLookup(lease => !lease.Parents.Any(keys.Contains));
            yield return [.. isNext[true]];
            left = isNext[true].Any() ? [.. isNext[false]] : [];
        }
    }

    /// <summary>The lease of a shard that nobody has begun to process.</summary>
    public static StreamLease LeaseOf(StreamShard shard, Checkpoint checkpoint, Func<string, string> keyOf) =>
        new(keyOf(shard.Id))
        {
            Checkpoint = checkpoint,
            Parents = [.. shard.Parents.Select(keyOf)],
            HashKeys = shard.HashKeys,
        };

    /// <summary>Where a shard begins that came from others which have leases.</summary>
    /// <param name="initial">Where the application began.</param>
    /// <param name="ancestors">Their leases, or as many as are known.</param>
    public static Checkpoint BeginningOfChild(Checkpoint initial, IEnumerable<StreamLease> ancestors) =>
        initial == Checkpoint.AtTimestamp && ancestors.All(BeganAtATime) ? initial : Checkpoint.TrimHorizon;

    /// <summary>The configured time can have changed, so only a lease shows whether that time applies to it.</summary>
    private static bool BeganAtATime(StreamLease lease) =>
        lease.Checkpoint == Checkpoint.AtTimestamp || lease is { IsFinished: true, LatestMs: not null };

    private Checkpoint BeginningOf(List<StreamLease> known) =>
        known.Count == 0 && begins ? initial : BeginningOfChild(initial, known);

    /// <summary>Closed shards that others wait for which came from them and from leased ones as well: an application at
    /// the newest record would pass them over, and the merged shard would wait for ever.</summary>
    private HashSet<string> Awaited()
    {
        var awaited = new HashSet<string>(StringComparer.Ordinal);
        foreach (var shard in shards.Values)
        {
            if (LeasedAncestors(shard).Count > 0)
                awaited.UnionWith(Ancestors(shard.Parents));
        }

        return awaited;
    }

    private bool IsReady(StreamShard shard)
    {
        foreach (var parent in shard.Parents)
        {
            var isOver = leases.TryGetValue(parent, out var lease)
                ? lease.IsFinished
                : !shards.TryGetValue(parent, out var listed)
                    || (covered.Contains(parent) && LeasedAncestors(listed).Count == 0);
            if (!isOver)
                return false;
        }

        return true;
    }

    private List<StreamLease> LeasedAncestors(StreamShard shard) =>
        [.. Ancestors(shard.Parents).Where(leases.ContainsKey).Select(ancestor => leases[ancestor])];

    /// <summary>The parents, theirs, and so on, as far as the listing knows them.</summary>
    private HashSet<string> Ancestors(IEnumerable<string> parents)
    {
        var found = new HashSet<string>(StringComparer.Ordinal);
        var left = new Stack<string>(parents);
        while (left.TryPop(out var parent))
        {
            if (!found.Add(parent) || !shards.TryGetValue(parent, out var shard))
                continue;
            foreach (var next in shard.Parents)
                left.Push(next);
        }

        return found;
    }
}
