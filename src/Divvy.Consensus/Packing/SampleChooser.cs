namespace Divvy.Consensus.Packing;

/// <summary>Takes samples of the entries that are written, and finds out when they would compress better than the
/// current samples. Not thread-safe.</summary>
internal sealed class SampleChooser
{
    /// <summary>So many entries become samples, and as many others test them.</summary>
    private const int Count = 32;

    /// <summary>A prime, so that entries that are written in turns are all taken.</summary>
    private const int MaxDistance = 127;

    /// <summary>New samples need one of few tags, so they must save this fraction.</summary>
    private const int GainDivisor = 10;

    private readonly List<byte[]> taken = [];

    /// <summary>One of so many entries is taken. It grows while the current samples are good.</summary>
    private int distance = 1;

    private int skipped;

    /// <summary>Looks at an entry. Returns a codec that should replace the current one, or else null.</summary>
    public SampleCodec? Offer(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, SampleCodec? current)
    {
        if (++skipped < distance)
            return null;
        skipped = 0;
        taken.Add([.. key, .. value]);
        if (taken.Count < 2 * Count)
            return null;
        var candidate = new SampleCodec([.. taken[..Count].SelectMany(entry => entry)]);
        var currentBytes = current is null ? int.MaxValue : Test(current);
        var isBetter = Test(candidate) < currentBytes - (currentBytes / GainDivisor);
        taken.Clear();
        if (isBetter)
            return candidate;
        distance = Math.Min(MaxDistance, (2 * distance) + 1);
        return null;
    }

    private int Test(SampleCodec codec)
    {
        var output = new byte[SampleCodec.MaxSizeOf(EntryCompressor.MaxBytes)];
        return taken[Count..].Sum(entry => codec.Compress(entry, output));
    }
}
