namespace Divvy.Core.HotKeys;

/// <summary>How far back a <see cref="KeyWindow"/> looks, and how many keys it can tell apart.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record KeyWindowOptions
{
    /// <summary>The number of intervals in the window. The oldest is discarded as a whole. 1 to 60. Default: 10, which
    /// covers 10 seconds with the default <see cref="EpochMs"/>.</summary>
    public int Epochs { get; init; } = 10;

    /// <summary>The length of one interval of the window, in milliseconds. 10 to 60,000. Default: 1,000.</summary>
    public int EpochMs { get; init; } = 1_000;

    /// <summary>The number of keys tracked per interval. A power of two from 8 to 65,536, at 32 bytes per key. Default:
    /// 256 (8 KB), enough to find every key with 1% of the accesses among a million (see
    /// HotKeyReport in bench/Divvy.Benchmarks).</summary>
    public int Keys { get; init; } = 256;

    /// <summary>Whether requests are sampled at high rates. One in 8 is counted above 50,000 per second, and one in 64
    /// above 400,000. Default: true.</summary>
    public bool Samples { get; init; } = true;

    /// <summary>A secret that determines which keys share a bucket in the table. Windows that are read together must
    /// use the same one.</summary>
    public ulong Secret { get; init; }

    /// <summary>Returns the validation errors. Empty if all values are valid.</summary>
    public IReadOnlyList<string> Validate()
    {
        var errors = new OptionErrors();
        errors.InRange(Epochs, 1, 60);
        errors.InRange(EpochMs, 10, 60_000);
        errors.Check(Keys, Keys is >= 8 and <= 65_536 && int.IsPow2(Keys), "a power of two from 8 to 65536");
        return errors;
    }
}
