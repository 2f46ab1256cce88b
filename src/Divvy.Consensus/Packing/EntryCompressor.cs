namespace Divvy.Consensus.Packing;

/// <summary>Compresses the small entries of a <see cref="PackedMap"/> against samples of earlier ones. Not thread-safe.
/// </summary>
/// <remarks>A stored key has its first bytes unchanged, so that a search rarely expands it, and ends with a tag that
/// names the samples of its entry. Samples are kept while an entry has their tag. While all tags are in use, the last
/// samples stay the current ones, which costs only memory.</remarks>
internal sealed class EntryCompressor
{
    /// <summary>The size of the largest key and value together that are compressed.</summary>
    public const int MaxBytes = 512;

    /// <summary>Every key has at least these.</summary>
    public const int PlainKeyBytes = sizeof(ulong);

    public const byte PlainTag = 0;

    private const int Tags = byte.MaxValue + 1;

    private readonly SampleChooser chooser = new();
    private readonly long[] uses = new long[Tags];
    private readonly byte[] keyBuffer = new byte[SampleCodec.MaxSizeOf(MaxBytes) + 1];
    private readonly byte[] valueBuffer = new byte[SampleCodec.MaxSizeOf(MaxBytes)];
    private byte[]?[] samples = new byte[Tags][];
    private SampleCodec? codec;
    private byte tag;

    public EntryCompressor() => Expander = new(samples);

    /// <summary>Reads the current entries.</summary>
    public EntryExpander Expander { get; private set; }

    /// <summary>Returns the stored form of a new entry, which is valid until the next call.</summary>
    public (ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value) Add(
        ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value, bool mayCompress)
    {
        var rest = key[PlainKeyBytes..];
        if (!mayCompress || key.Length + value.Length > MaxBytes)
            return (TagAsPlain(key), value);
        if (chooser.Offer(rest, value.Span, codec) is { } better)
            TryAdopt(better);
        if (codec is null)
            return (TagAsPlain(key), value);
        var keyBytes = PlainKeyBytes + codec.Compress(rest, keyBuffer.AsSpan(PlainKeyBytes));
        var valueBytes = codec.Compress(value.Span, valueBuffer);
        if (keyBytes + valueBytes >= key.Length + value.Length)
            return (TagAsPlain(key), value);
        key[..PlainKeyBytes].CopyTo(keyBuffer);
        keyBuffer[keyBytes] = tag;
        uses[tag]++;
        return (keyBuffer.AsMemory(0, keyBytes + 1), valueBuffer.AsMemory(0, valueBytes));
    }

    /// <summary>Notes that an entry is replaced or removed.</summary>
    public void Remove(ReadOnlySpan<byte> storedKey)
    {
        if (storedKey[^1] != PlainTag)
            uses[storedKey[^1]]--;
    }

    public void Clear() => Array.Clear(uses);

    private ReadOnlyMemory<byte> TagAsPlain(ReadOnlySpan<byte> key)
    {
        var stored = key.Length < keyBuffer.Length ? keyBuffer : new byte[key.Length + 1];
        key.CopyTo(stored);
        stored[key.Length] = PlainTag;
        return stored.AsMemory(0, key.Length + 1);
    }

    private void TryAdopt(SampleCodec better)
    {
        var free = Array.IndexOf(uses, 0L, PlainTag + 1);
        if (free < 0)
            return;
        samples = [.. samples.Select((bytes, index) => uses[index] > 0 ? bytes : null)];
        samples[free] = better.Samples;
        codec = better;
        tag = (byte)free;
        Expander = new(samples);
    }
}
