namespace Divvy.Core.Streams;

/// <summary>Finds hash keys that no lease covers, which means that a shard's lease is missing.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class HashRangeAudit
{
    /// <summary>Returns the ranges that no unfinished lease covers, in order. Returns none if a lease does not record
    /// its range (as written by old KCL versions).</summary>
    public static IReadOnlyList<HashKeyRange> Holes(IEnumerable<StreamLease> leases)
    {
        var holes = new List<HashKeyRange>();
        var open = leases.Where(static lease => !lease.IsFinished).ToList();
        if (open.Exists(static lease => lease.HashKeys is null))
            return holes;
        var next = UInt128.Zero;
        foreach (var range in open.Select(static lease => lease.HashKeys!.Value).OrderBy(static range => range.Start))
        {
            if (range.Start > next)
                holes.Add(new HashKeyRange(next, range.Start - 1));
            if (range.End == UInt128.MaxValue)
                return holes;
            next = UInt128.Max(next, range.End + 1);
        }

        holes.Add(new HashKeyRange(next, UInt128.MaxValue));
        return holes;
    }
}
