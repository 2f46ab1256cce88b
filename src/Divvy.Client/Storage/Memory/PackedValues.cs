using System.Text;
using Divvy.Records;

namespace Divvy.Client.Storage;

/// <summary>Keys with one small value each, all in one array. That takes a third of the memory of their objects, and
/// gives the garbage collector nothing to trace. Not thread-safe.</summary>
/// <remarks>An entry has four bytes (the lengths of key, name and value, and the number of the type that the value
/// fits), then key and name in ASCII, and the value. Of the values that expire, only the records of requests are
/// packed. They have their expiry in the place of the name.</remarks>
internal sealed class PackedValues : IEqualityComparer<int>, IAlternateEqualityComparer<string, int>
{
    private const int HeadBytes = 4;

    /// <summary>Bounds the time for which a shard waits while its entries are moved.</summary>
    private const int MaxBytes = 32 << 20;

    /// <summary>Marks a record, in the place of the number of a type.</summary>
    private const byte RecordMark = byte.MaxValue;

    private const long PageMs = 1000;

    /// <summary>The numbers of the records, by the second in which they expire. A number can be outdated.</summary>
    private readonly SortedDictionary<long, List<int>> pages = [];

    private readonly List<Type?> types = [null];

    /// <summary>The number of each entry, found by its key.</summary>
    private readonly HashSet<int>.AlternateLookup<string> numbers;

    /// <summary>Where each entry begins, by its number. It is negative for an unused number.</summary>
    private readonly List<int> starts = [];

    private readonly Stack<int> unused = [];
    private byte[] entries = [];
    private int end;
    private int liveBytes;

    public PackedValues() => numbers = new HashSet<int>(this).GetAlternateLookup<string>();

    public IEnumerable<string> Keys => numbers.Set.Select(number => Encoding.ASCII.GetString(KeyOf(number)));

    /// <summary>A copy of the key's value, or none.</summary>
    public NamedValues Find(string key)
    {
        var values = default(NamedValues);
        if (!numbers.TryGetValue(key, out var number))
            return values;
        var entry = EntryOf(number);
        var bytes = entry[^entry[2]..].ToArray();
        if (entry[3] == RecordMark)
            values.Set(ValueNames.Record, new(bytes, ExpiryOf(number)));
        else
            values.Set(Encoding.ASCII.GetString(NameIn(entry)), new(bytes, 0) { Fits = types[entry[3]] });
        return values;
    }

    public bool Contains(string key) => numbers.Contains(key);

    /// <summary>The records that have expired by a time. One can occur more than once.</summary>
    public IEnumerable<(long AtMs, StateKey Key)> Expired(long nowMs)
    {
        foreach (var (second, page) in pages.TakeWhile(one => one.Key <= nowMs / PageMs).ToList())
        {
            page.RemoveAll(number => ExpiryOf(number) == 0 || ExpiryOf(number) / PageMs != second);
            if (page.Count == 0)
                pages.Remove(second);
            foreach (var number in page.Where(number => ExpiryOf(number) <= nowMs))
                yield return (ExpiryOf(number), new(Encoding.ASCII.GetString(KeyOf(number)), ValueNames.Record));
        }
    }

    /// <summary>Adds a key that is not here. False: it cannot be packed.</summary>
    public bool TryAdd(string key, string name, StoredValue value)
    {
        var bytes = value.Memory.Span;
        var isRecord = name == ValueNames.Record && value.ExpiresMs != 0;
        var nameBytes = isRecord ? sizeof(long) : name.Length;
        var size = HeadBytes + key.Length + nameBytes + bytes.Length;
        if ((value.TimeMs != 0 && !isRecord) || (key.Length | nameBytes | bytes.Length) > byte.MaxValue
            || liveBytes + size > MaxBytes || !Ascii.IsValid(key) || !Ascii.IsValid(name))
            return false;
        if (end + size > entries.Length)
            Compact(size);
        var entry = entries.AsSpan(end, size);
        (entry[0], entry[1], entry[2]) = ((byte)key.Length, (byte)nameBytes, (byte)bytes.Length);
        entry[3] = isRecord ? RecordMark : NumberOf(value.Fits);
        Encoding.ASCII.GetBytes(key, entry[HeadBytes..]);
        if (isRecord)
            BitConverter.TryWriteBytes(NameIn(entry), value.ExpiresMs);
        else
            Encoding.ASCII.GetBytes(name, NameIn(entry));
        bytes.CopyTo(entry[^bytes.Length..]);
        numbers.Add(key);
        (end, liveBytes) = (end + size, liveBytes + size);
        if (isRecord)
            AddToPage(key, value.ExpiresMs);
        return true;
    }

    public void Remove(string key)
    {
        if (!numbers.TryGetValue(key, out var number))
            return;
        numbers.Remove(key);
        unused.Push(number);
        liveBytes -= EntryOf(number).Length;
        starts[number] = -1;
        if (liveBytes + unused.Count < end / 4)
            Compact(0);
    }

    /// <summary>Numbers the entry that was just written.</summary>
    int IAlternateEqualityComparer<string, int>.Create(string alternate)
    {
        if (unused.TryPop(out var number))
        {
            starts[number] = end;
            return number;
        }
        starts.Add(end);
        return starts.Count - 1;
    }

    bool IAlternateEqualityComparer<string, int>.Equals(string alternate, int other) =>
        Ascii.Equals(KeyOf(other), alternate);

    int IAlternateEqualityComparer<string, int>.GetHashCode(string alternate) => alternate.GetHashCode();

    bool IEqualityComparer<int>.Equals(int x, int y) => x == y;

    int IEqualityComparer<int>.GetHashCode(int obj) => Encoding.ASCII.GetString(KeyOf(obj)).GetHashCode();

    private static Span<byte> NameIn(Span<byte> entry) => entry.Slice(HeadBytes + entry[0], entry[1]);

    /// <summary>0: the number is not that of a record.</summary>
    private long ExpiryOf(int number) =>
        starts[number] >= 0 && EntryOf(number)[3] == RecordMark ? BitConverter.ToInt64(NameIn(EntryOf(number))) : 0;

    private void AddToPage(string key, long expiresMs)
    {
        if (!pages.TryGetValue(expiresMs / PageMs, out var page))
            pages[expiresMs / PageMs] = page = [];
        numbers.TryGetValue(key, out var number);
        if (page.Count == 0 || page[^1] != number)
            page.Add(number);
    }

    private Span<byte> KeyOf(int number) => entries.AsSpan(starts[number] + HeadBytes, entries[starts[number]]);

    private Span<byte> EntryOf(int number)
    {
        var rest = entries.AsSpan(starts[number]);
        return rest[..(HeadBytes + rest[0] + rest[1] + rest[2])];
    }

    private byte NumberOf(Type? type)
    {
        if (types.Count < RecordMark && !types.Contains(type))
            types.Add(type);
        return (byte)Math.Max(0, types.IndexOf(type));
    }

    /// <summary>Moves the entries into a new array, without the gaps that removed ones have left.</summary>
    private void Compact(int moreBytes)
    {
        // The walk also passes the unused places of the set, so there is room for them too, which keeps it rare.
        var moved = new byte[liveBytes + (liveBytes / 2) + moreBytes + unused.Count];
        end = 0;
        foreach (var number in numbers.Set)
        {
            var entry = EntryOf(number);
            entry.CopyTo(moved.AsSpan(end));
            (starts[number], end) = (end, end + entry.Length);
        }
        entries = moved;
    }
}
