using System.Text;
using Divvy.Core.Keys;
using Divvy.Rpc;
using Divvy.StorageFormats;

namespace Divvy.Client.Storage;

/// <summary>Reads the values of one shard from the value table of the store member in this process. Thread-safe.
/// </summary>
/// <param name="table">The namespace's table.</param>
/// <param name="claim">The shard.</param>
internal sealed class ShardTable(ILocalTable table, ShardClaim claim)
{
    /// <summary>How many values are read while the store's lock is held.</summary>
    public const int PageSize = 500;

    public ILocalTable Source => table;

    public static ShardTable? Of(ILocalTable? table, ShardClaim claim) => table is null ? null : new(table, claim);

    /// <summary>Whether the member has applied the owner's claim or batch with this number, or something later.
    /// </summary>
    public bool HasApplied(long sequence) =>
        table.StampOf(claim.Shard.Value).CompareTo((claim.Generation.Value, sequence)) >= 0;

    /// <summary>Reads all values of a key but its receipts of idempotency keys, including expired ones.</summary>
    public NamedValues Read(string key)
    {
        var values = default(NamedValues);
        // Nothing is stored under an unpaired surrogate, whose bytes are those of another character.
        var hasSurrogate = key.AsSpan().ContainsAnyInRange('\ud800', '\udfff');
        if (hasSurrogate && Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(key)) != key)
            return values;
        var first = TableKey.Of(KeyHash.Of(key), key, "");
        byte[] end = [.. first];
        end[^1]++;
        var hasReceipts = false;
        table.Read(first, end, Add);
        if (hasReceipts)
        {
            var afterReceipts = TableKey.Of(KeyHash.Of(key), key, Bookkeeping.KeyReceiptPrefix);
            afterReceipts[^1]++;
            table.Read(afterReceipts, end, Add);
        }

        return values;

        bool Add(ReadOnlySpan<byte> found, ReadOnlyMemory<byte> content)
        {
            var name = Encoding.UTF8.GetString(found[first.Length..]);
            if (Bookkeeping.IsKeyReceipt(name))
            {
                hasReceipts = true;
                return false;
            }

            if (ValueOf(content) is { } value)
                values.Set(name, value);
            return true;
        }
    }

    /// <summary>Reads one value, expired or not.</summary>
    public StoredValue? Read(StateKey key)
    {
        StoredValue? value = null;
        var first = TableKey.Of(KeyHash.Of(key.Key), key.Key, key.Name);
        table.Read(first, end: null, (found, content) =>
        {
            value = found.SequenceEqual(first) ? ValueOf(content) : null;
            return false;
        });
        return value;
    }

    /// <summary>Reads the shard's values from a hash on. The values of a key follow each other.</summary>
    /// <param name="firstHash">The first hash to include.</param>
    /// <param name="hasName">Selects the values by their names; null: all.</param>
    /// <exception cref="ShardStoreException">A value was not written by a <see cref="ShardStore"/>.</exception>
    public IEnumerable<(StateKey Key, StoredValue Value)> Scan(ulong firstHash = 0, Predicate<string>? hasName = null)
    {
        var first = TableKey.FirstOf(Math.Max(firstHash, claim.Range.Start));
        while (first is not null)
        {
            (var page, first) = ReadPage(first, hasName);
            foreach (var entry in page)
                yield return entry;
        }
    }

    /// <summary>Finds the values that expire in a period, which excludes its start. The earliest come first.</summary>
    public IEnumerable<(long AtMs, StateKey Key)> Expiring(long afterMs, long untilMs, int pageSize = PageSize)
    {
        (long Ms, byte[]? Key) after = (afterMs, null);
        while (true)
        {
            var page = table.FindDue((claim.Range.Start, claim.Range.Last), after, untilMs, pageSize);
            foreach (var (atMs, found) in page)
            {
                if (KeyOf(found) is { } key)
                    yield return (atMs, key);
            }

            if (page.Count < pageSize)
                yield break;
            after = page[^1];
        }
    }

    private static StateKey? KeyOf(ReadOnlySpan<byte> tableKey) =>
        TableKey.Parse(tableKey) is var (hash, key, name) && hash == KeyHash.Of(key) ? new(key, name) : (StateKey?)null;

    private static StoredValue? ValueOf(ReadOnlyMemory<byte> content) =>
        ValueContent.Parse(content) is var (expiresMs, value) ? EntryCodec.Decode(value, expiresMs) : null;

    private (List<(StateKey, StoredValue)> Values, byte[]? Next) ReadPage(byte[] first, Predicate<string>? hasName)
    {
        List<(StateKey, StoredValue)> values = [];
        byte[]? next = null;
        byte[]? foreign = null;
        var seen = 0;
        var end = claim.Range.Last == ulong.MaxValue ? null : TableKey.FirstOf(claim.Range.Last + 1);
        table.Read(first, end, (found, content) =>
        {
            if (seen++ == PageSize)
            {
                next = found.ToArray();
                return false;
            }

            var key = KeyOf(found);
            if (key is not null && hasName?.Invoke(key.Value.Name) == false)
                return true;
            if (key is not null && ValueOf(content) is { } value)
                values.Add((key.Value, value));
            else
                foreign = found.ToArray();
            return foreign is null;
        });
        if (foreign is null)
            return (values, next);
        throw new ShardStoreException(
            ShardStoreFailure.Refused,
            $"The value {TableKey.PathOf(foreign)} of namespace {claim.Namespace} was not written by a ShardStore:"
                + " delete it.");
    }
}
