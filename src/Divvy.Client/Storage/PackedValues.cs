using System.Text;

namespace Divvy.Client.Storage;

/// <summary>Keys with one small value each, all in one array. That takes a third of the memory of their objects, and
/// gives the garbage collector nothing to trace. Not thread-safe.</summary>
/// <remarks>An entry has four bytes (the lengths of key, name and value, and the number of the type that the value
/// fits), then key and name in ASCII, and the value.</remarks>
internal sealed class PackedValues : IEqualityComparer<int>, IAlternateEqualityComparer<string, int>
{
    private const int HeadBytes = 4;

    /// <summary>Bounds the time for which a shard waits while its entries are moved.</summary>
    private const int MaxBytes = 32 << 20;

    private readonly List<Type?> types = [null];

    /// <summary>The number of each entry, found by its key.</summary>
    private readonly HashSet<int>.AlternateLookup<string> numbers;

    /// <summary>Where each entry begins, by its number.</summary>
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
        values.Set(
            Encoding.ASCII.GetString(entry.Slice(HeadBytes + entry[0], entry[1])),
            new(entry[^entry[2]..].ToArray(), 0) { Fits = types[entry[3]] });
        return values;
    }

    /// <summary>Adds a key that is not here. False: it cannot be packed.</summary>
    public bool TryAdd(string key, string name, StoredValue value)
    {
        var bytes = value.Memory.Span;
        var size = HeadBytes + key.Length + name.Length + bytes.Length;
        if (value.ExpiresMs != 0 || (key.Length | name.Length | bytes.Length) > byte.MaxValue
            || liveBytes + size > MaxBytes || !Ascii.IsValid(key) || !Ascii.IsValid(name))
            return false;
        if (end + size > entries.Length)
            Compact(size);
        var entry = entries.AsSpan(end, size);
        (entry[0], entry[1], entry[2]) = ((byte)key.Length, (byte)name.Length, (byte)bytes.Length);
        entry[3] = NumberOf(value.Fits);
        Encoding.ASCII.GetBytes(key, entry[HeadBytes..]);
        Encoding.ASCII.GetBytes(name, entry[(HeadBytes + key.Length)..]);
        bytes.CopyTo(entry[^bytes.Length..]);
        numbers.Add(key);
        (end, liveBytes) = (end + size, liveBytes + size);
        return true;
    }

    public void Remove(string key)
    {
        if (!numbers.TryGetValue(key, out var number))
            return;
        numbers.Remove(key);
        unused.Push(number);
        liveBytes -= EntryOf(number).Length;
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

    private Span<byte> KeyOf(int number) => entries.AsSpan(starts[number] + HeadBytes, entries[starts[number]]);

    private Span<byte> EntryOf(int number)
    {
        var rest = entries.AsSpan(starts[number]);
        return rest[..(HeadBytes + rest[0] + rest[1] + rest[2])];
    }

    private byte NumberOf(Type? type)
    {
        if (types.Count <= byte.MaxValue && !types.Contains(type))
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
