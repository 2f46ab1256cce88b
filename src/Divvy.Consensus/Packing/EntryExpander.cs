namespace Divvy.Consensus.Packing;

/// <summary>Reads the entries that an <see cref="EntryCompressor"/> has written. A key is valid until the next key is
/// read, and a value until the next value. Not thread-safe.</summary>
/// <param name="samples">The samples of each tag. The array never changes.</param>
internal sealed class EntryExpander(byte[]?[] samples)
{
    private const int PlainBytes = EntryCompressor.PlainKeyBytes;

    private readonly byte[]?[] samples = samples;
    private byte[]? key;
    private byte[]? value;

    /// <summary>Returns an expander for the same entries that has buffers of its own: the given one, if it fits.
    /// </summary>
    public EntryExpander CopyUnlessLike(EntryExpander? other) => other?.samples == samples ? other : new(samples);

    public ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> storedKey)
    {
        if (storedKey[^1] == EntryCompressor.PlainTag)
            return storedKey[..^1];
        key ??= new byte[EntryCompressor.MaxBytes];
        storedKey[..PlainBytes].CopyTo(key);
        var length = SampleCodec.Expand(storedKey[PlainBytes..^1], samples[storedKey[^1]], key.AsSpan(PlainBytes));
        return key.AsSpan(0, PlainBytes + length);
    }

    public ReadOnlyMemory<byte> ValueOf(ReadOnlySpan<byte> storedKey, ReadOnlyMemory<byte> storedValue)
    {
        if (storedKey[^1] == EntryCompressor.PlainTag)
            return storedValue;
        value ??= new byte[EntryCompressor.MaxBytes];
        return value.AsMemory(0, SampleCodec.Expand(storedValue.Span, samples[storedKey[^1]], value));
    }
}
