namespace Divvy.Core.HotKeys;

/// <summary>Counts the accesses to keys over the last seconds, in bounded memory: exactly while there are few keys, and
/// the frequent ones among any number. Has no clock or random source of its own. Not thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class KeyWindow
{
    /// <summary>Of longer keys only so many characters are kept.</summary>
    public const int LongestName = 256;

    /// <summary>No single request counts as more: 12 days.</summary>
    private const long HighestCost = 1L << 40;

    /// <summary>Accesses a second up to which each is counted, and one in eight. At 50,000 a second counting each takes
    /// 0.2 % of a processor.</summary>
    private const long EachUpTo = 50_000;
    private const long EighthUpTo = 400_000;

    private readonly KeyWindowOptions options;
    private readonly KeyEpoch[] epochs;
    private readonly long startedMs;
    private readonly ulong multiplier;
    private KeyEpoch newest;
    private ulong dice;
    private long raiseAt;

    /// <param name="options">How far back it looks, and how many keys it can tell apart.</param>
    /// <param name="seed">The random seed for admitting new keys to a full table.</param>
    /// <param name="nowMs">Now; the window is shorter until it has passed once.</param>
    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    public KeyWindow(KeyWindowOptions options, ulong seed, long nowMs)
    {
        ArgumentNullException.ThrowIfNull(options);
        OptionErrors.ThrowIfAny(options.Validate());
        this.options = options;
        epochs = new KeyEpoch[options.Epochs];
        for (var i = 0; i < epochs.Length; i++) epochs[i] = new KeyEpoch(options.Keys / KeyTable.Ways);
        newest = epochs[0];
        startedMs = nowMs;
        multiplier = Mix(options.Secret) | 1;
        dice = seed;
        Sample(0);
    }

    /// <summary>The sampling factor for the recent request rate: 1, 8 or 64.</summary>
    public int OneIn { get; private set; } = 1;

    /// <summary>Counts a request.</summary>
    /// <param name="nowMs">Now, by a clock that does not go back.</param>
    /// <param name="key">Its key.</param>
    /// <param name="hash">The key's hash, <see cref="Keys.KeyHash"/>.</param>
    /// <param name="oneIn">How many requests it represents when sampling; 1 or more.</param>
    /// <param name="cost">What it took, in microseconds; 0: not measured.</param>
    public void Add(long nowMs, string key, ulong hash, int oneIn = 1, long cost = 0)
    {
        ArgumentNullException.ThrowIfNull(key);
        Advance(nowMs);
        dice += 0x9E3779B97F4A7C15;
        newest.Add(new KeyAccess(key, hash, oneIn, Math.Clamp(cost, 0, HighestCost)), hash * multiplier, Mix(dice));
        if (newest.Total > raiseAt) Sample(newest.Total);
    }

    /// <summary>Begins a new part of the window when it is time. Also done by <see cref="Add"/>.</summary>
    public void Advance(long nowMs)
    {
        var number = nowMs / options.EpochMs;
        if (number <= newest.Number) return;
        var before = newest.Number == number - 1 ? newest.Total : 0;
        newest = epochs[number % epochs.Length];
        newest.Begin(number);
        Sample(before);
    }

    /// <summary>Adds what this window holds to a tally.</summary>
    public void CollectInto(KeyTally tally, long nowMs, long lastMs)
    {
        ArgumentNullException.ThrowIfNull(tally);
        Advance(nowMs);
        var parts = Math.Clamp((lastMs + options.EpochMs - 1) / options.EpochMs, 1, epochs.Length);
        var oldest = nowMs / options.EpochMs - parts + 1;
        tally.Cover(nowMs - Math.Max(startedMs, oldest * options.EpochMs));
        foreach (var epoch in epochs)
        {
            if (epoch.Number >= oldest && epoch.Total > 0) tally.Add(epoch);
        }
    }

    private void Sample(long accesses)
    {
        var perSecond = accesses * 1_000 / options.EpochMs;
        OneIn = !options.Samples ? 1 : perSecond > EighthUpTo ? 64 : perSecond > EachUpTo ? 8 : 1;
        var next = OneIn == 1 ? EachUpTo : EighthUpTo;
        raiseAt = OneIn == 64 || !options.Samples ? long.MaxValue : next * options.EpochMs / 1_000;
    }

    /// <summary>The finalizer of SplitMix64 (Steele et al., 2014).</summary>
    private static ulong Mix(ulong value)
    {
        value = (value ^ (value >> 30)) * 0xBF58476D1CE4E5B9;
        value = (value ^ (value >> 27)) * 0x94D049BB133111EB;
        return value ^ (value >> 31);
    }
}
