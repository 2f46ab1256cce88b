using System.Globalization;
using Divvy.Client.Storage;
using Divvy.Core.Keys;

namespace Divvy.Testing;

/// <summary>Stands in for a database, with the same fences by range (R32). Thread-safe.</summary>
internal sealed class InMemoryEngine : IStateEngine
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, Table> tables = [];

    /// <summary>Values in one page.</summary>
    public int PageSize { get; init; } = 1000;

    /// <summary>Runs before each commit, and can fail it.</summary>
    public Action? BeforeCommit { get; init; }

    public ValueTask<WriteStamp> ClaimAsync(ShardClaim claim, long sequence, CancellationToken cancellationToken)
    {
        lock (gate)
        {
            var (fences, range, generation) = (TableOf(claim).Fences, claim.Range, claim.Generation.Value);
            var overlapping = fences.FindAll(fence => fence.Range.Overlaps(range));
            if (overlapping.Exists(fence => fence.Stamp.Generation > generation
                || (fence.Stamp.Generation == generation && (fence.Range != range || fence.Stamp.Sequence > sequence))))
                throw new ShardStoreException(ShardStoreFailure.NotOwner, $"There is a later owner than {claim}.");
            var previous = StampOf(claim);
            fences.RemoveAll(overlapping.Contains);
            fences.Add(new(range, new(generation, sequence), IsClaimed: true));
            foreach (var (cut, stamp, _) in overlapping)
            {
                if (cut.Start < range.Start)
                    fences.Add(new(cut with { End = range.Start }, stamp, IsClaimed: false));
                if (cut.Last > range.Last)
                    fences.Add(new(cut with { Start = range.End }, stamp, IsClaimed: false));
            }

            return new(previous);
        }
    }

    public ValueTask<bool> CommitAsync(ShardClaim claim, StateBatch batch, CancellationToken cancellationToken)
    {
        BeforeCommit?.Invoke();
        lock (gate)
        {
            var table = TableOf(claim);
            var at = table.Fences.FindIndex(fence => fence.IsClaimed && fence.Range == claim.Range
                && fence.Stamp.Includes(new(claim.Generation.Value, batch.Previous))
                && fence.Stamp.Sequence <= batch.Sequence);
            if (at < 0)
                return new(false);
            table.Fences[at] = table.Fences[at] with { Stamp = new(claim.Generation.Value, batch.Sequence) };
            foreach (var change in batch.Changes)
            {
                var hash = KeyHash.Of(change.Key.Key);
                if (table.Hashes.Add(hash))
                    table.Values[hash] = [];
                if (change.Value is null)
                    table.Values[hash].Remove(change.Key);
                else
                    table.Values[hash][change.Key] = change;
            }

            return new(true);
        }
    }

    public ValueTask<StatePage> ReadAsync(
        ShardClaim claim, IReadOnlyList<string> keys, CancellationToken cancellationToken)
    {
        lock (gate)
        {
            var found = keys.SelectMany(key => TableOf(claim).At(KeyHash.Of(key)).Where(one => one.Key.Key == key));
            return new(new StatePage([.. found], "", StampOf(claim)));
        }
    }

    /// <summary>A page ends only between hashes, so a hash is its cursor.</summary>
    public ValueTask<StatePage> ScanAsync(ShardClaim claim, string from, CancellationToken cancellationToken)
    {
        var first = from.Length > 0 ? ulong.Parse(from, NumberStyles.AllowHexSpecifier, null) : claim.Range.Start;
        lock (gate)
        {
            var (table, entries) = (TableOf(claim), new List<StateEntry>());
            foreach (var hash in table.Hashes.GetViewBetween(first, claim.Range.Last))
            {
                if (entries.Count >= PageSize)
                    return new(new StatePage(entries, $"{hash:x16}", StampOf(claim)));
                entries.AddRange(table.At(hash));
            }

            return new(new StatePage(entries, "", StampOf(claim)));
        }
    }

    /// <summary>The earliest come first, as in the real engines. A page ends only between two times, so a time is its
    /// cursor.</summary>
    public ValueTask<StatePage> FindDueAsync(
        ShardClaim claim, long afterMs, long untilMs, string from, CancellationToken cancellationToken)
    {
        var firstMs = from is "" ? afterMs + 1 : long.Parse(from, CultureInfo.InvariantCulture);
        lock (gate)
        {
            var table = TableOf(claim);
            var due = table.Hashes.GetViewBetween(claim.Range.Start, claim.Range.Last).SelectMany(table.At)
                .Where(one => one.ExpiresMs >= firstMs && one.ExpiresMs <= untilMs).OrderBy(one => one.ExpiresMs);
            List<StateEntry> entries = [];
            foreach (var entry in due)
            {
                if (entries.Count >= PageSize && entry.ExpiresMs > entries[^1].ExpiresMs)
                    return new(new StatePage(entries, $"{entry.ExpiresMs}", StampOf(claim)));
                entries.Add(entry);
            }

            return new(new StatePage(entries, "", StampOf(claim)));
        }
    }

    private Table TableOf(ShardClaim claim) =>
        tables.TryGetValue(claim.Namespace, out var table) ? table : tables[claim.Namespace] = new();

    private WriteStamp StampOf(ShardClaim claim) =>
        TableOf(claim).Fences.Find(fence => fence.Range == claim.Range)?.Stamp ?? default;

    private sealed record Fence(HashRange Range, WriteStamp Stamp, bool IsClaimed);

    private sealed class Table
    {
        public List<Fence> Fences { get; } = [];

        public SortedSet<ulong> Hashes { get; } = [];

        public Dictionary<ulong, SortedDictionary<StateKey, StateEntry>> Values { get; } = [];

        public IEnumerable<StateEntry> At(ulong hash) => Values.TryGetValue(hash, out var some) ? some.Values : [];
    }
}
