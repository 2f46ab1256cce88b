namespace Divvy.Consensus.Mvcc;

/// <summary>A key in the index: its history, or else its packed form. The default is no key.</summary>
internal readonly struct IndexEntry(KeyHistory? history, PackedKey packed)
{
    /// <summary>A packed key exists, unchanged, at every revision that can still be read.</summary>
    public bool IsPacked => history is null;

    /// <summary>Less than zero if <paramref name="key"/> comes before this key.</summary>
    public int OrderOf(ReadOnlySpan<byte> key) =>
        history is null ? packed.OrderOf(key) : key.SequenceCompareTo(history.Key);

    public byte[] ToKey() => history?.Key ?? packed.ToKey();

    /// <summary>That of a packed key is a copy, which is only for reading.</summary>
    public KeyHistory ToHistory() => history ?? packed.Unpack();
}
