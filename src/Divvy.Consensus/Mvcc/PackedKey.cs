namespace Divvy.Consensus.Mvcc;

/// <summary>A key and its only record as a run of bytes, which takes less memory than their four objects. The start
/// of the key is left out where it equals a <i>stem</i> that neighboring keys share. Immutable.</summary>
/// <remarks>The run has its own length (two bytes), the length of that start and of the rest (one byte each), the
/// rest, four unsigned LEB128 numbers (mod revision, sub revision, mod less create revision, version), and the value.
/// </remarks>
internal readonly struct PackedKey(byte[] octets, int start, byte[] stem)
{
    public const int MaxBytes = HeadBytes + byte.MaxValue + (4 * MaxNumberBytes) + MaxValueBytes;

    /// <summary>A larger value would gain little, and each read copies it.</summary>
    private const int MaxValueBytes = 1024;

    private const int MaxNumberBytes = 10;

    private const int HeadBytes = 4;

    public ReadOnlySpan<byte> Run => octets.AsSpan(start, octets[start] | (octets[start + 1] << 8));

    private int Shared => octets[start + 2];

    private ReadOnlySpan<byte> Rest => octets.AsSpan(start + HeadBytes, octets[start + 3]);

    public static bool Fits(KeyHistory history) =>
        history is { Count: 1, Key.Length: <= byte.MaxValue, Live: { Lease: 0, Octets.Length: <= MaxValueBytes } };

    /// <summary>Writes the run into a buffer of <see cref="MaxBytes"/>, and returns it.</summary>
    public static Span<byte> Pack(KeyRecord record, byte[] stem, Span<byte> buffer)
    {
        var key = record.History.Key.AsSpan();
        var shared = key.CommonPrefixLength(stem);
        key[shared..].CopyTo(buffer[HeadBytes..]);
        var size = HeadBytes + key.Length - shared;
        Write(record.ModRevision, buffer, ref size);
        Write(record.SubRevision, buffer, ref size);
        Write(record.ModRevision - record.CreateRevision, buffer, ref size);
        Write(record.Version, buffer, ref size);
        record.Octets.CopyTo(buffer[size..]);
        size += record.Octets.Length;
        (buffer[0], buffer[1]) = ((byte)size, (byte)(size >> 8));
        (buffer[2], buffer[3]) = ((byte)shared, (byte)(key.Length - shared));
        return buffer[..size];
    }

    /// <summary>Less than zero if <paramref name="key"/> comes before this key.</summary>
    public int OrderOf(ReadOnlySpan<byte> key) =>
        key[..Math.Min(Shared, key.Length)].SequenceCompareTo(stem.AsSpan(0, Shared)) is not 0 and var order
            ? order
            : key[Shared..].SequenceCompareTo(Rest);

    public byte[] ToKey() => [.. stem.AsSpan(0, Shared), .. Rest];

    /// <summary>A new history with the record.</summary>
    public KeyHistory Unpack()
    {
        var (history, at) = (new KeyHistory(ToKey()), start + HeadBytes + Rest.Length);
        var revision = Read(ref at);
        history.Append(new KeyRecord(history, revision, (int)Read(ref at))
        {
            CreateRevision = revision - Read(ref at),
            Version = Read(ref at),
            Octets = Run[(at - start)..].ToArray(),
        });
        return history;
    }

    private static void Write(long value, Span<byte> target, ref int at)
    {
        var left = (ulong)value;
        for (; left >= 0x80; left >>= 7)
            target[at++] = (byte)(left | 0x80);
        target[at++] = (byte)left;
    }

    private long Read(ref int at)
    {
        var value = 0L;
        for (var shift = 0; ; shift += 7)
        {
            value |= (long)(octets[at] & 0x7f) << shift;
            if (octets[at++] < 0x80)
                return value;
        }
    }
}
