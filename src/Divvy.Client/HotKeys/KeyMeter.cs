using System.Numerics;
using System.Security.Cryptography;
using Divvy.Core.HotKeys;

namespace Divvy.Client.HotKeys;

/// <summary>Counts requests by key and reports the most frequent and most expensive recent keys. It is cheap enough for
/// every request: it does not allocate, and its size is fixed. Above 50,000 requests per second on one processor, it
/// samples 1 in 8 and then 1 in 64 requests, and scales the counts. Thread-safe.</summary>
/// <remarks>Each processor has its own table, which avoids contention on hot keys. If that table is in use by a
/// preempted thread, the next one is used.</remarks>
public sealed class KeyMeter
{
    private const int MostStripes = 16;

    [ThreadStatic]
    private static uint skipDice;

    private readonly TimeSpan window;
    private readonly int top;
    private readonly TimeProvider? time;
    private readonly KeyStripe[] stripes;

    /// <param name="options">The options, which are read once.</param>
    /// <param name="time">The clock, or null for the system clock.</param>
    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    public KeyMeter(KeyMeterOptions options, TimeProvider? time = null)
    {
        ArgumentNullException.ThrowIfNull(options);
        OptionErrors.ThrowIfAny(options.Validate());
        (window, top) = (options.Window, options.Top);
        this.time = time == TimeProvider.System ? null : time;
        var windows = options.ForWindow(RandomSeed());
        var count = Math.Clamp((int)BitOperations.RoundUpToPowerOf2((uint)Environment.ProcessorCount), 2, MostStripes);
        var nowMs = NowMs();
        stripes = [.. Enumerable.Range(0, count).Select(_ => NewStripe())];

        KeyStripe NewStripe() => new(new KeyWindow(windows, RandomSeed(), nowMs));
    }

    /// <summary>Counts a request.</summary>
    /// <param name="key">Its key.</param>
    /// <param name="hash">The key's hash, <see cref="Core.Keys.KeyHash"/>.</param>
    /// <param name="costMicroseconds">The request's cost, or 0 if it was not measured.</param>
    public void Record(string key, ulong hash, long costMicroseconds = 0)
    {
        ArgumentNullException.ThrowIfNull(key);
        var place = Thread.GetCurrentProcessorId();
        var oneIn = stripes[place & (stripes.Length - 1)].OneIn;
        if (oneIn > 1 && !IsChosen(oneIn)) return;
        Count(place, key, hash, oneIn, costMicroseconds);
    }

    /// <summary>Reports on the whole window, up to now.</summary>
    public KeyReport Read() => Read(window);

    /// <summary>Reports on the latest part of the window, in whole tenths. Newly hot keys appear there first.</summary>
    public KeyReport Read(TimeSpan last)
    {
        var tally = new KeyTally();
        var nowMs = NowMs();
        foreach (var stripe in stripes) stripe.CollectInto(tally, nowMs, (long)last.TotalMilliseconds);
        return tally.Report(top);
    }

    private void Count(int place, string key, ulong hash, int oneIn, long cost)
    {
        var nowMs = NowMs();
        var spinner = new SpinWait();
        for (var tried = 0; !stripes[(place + tried) & (stripes.Length - 1)].TryAdd(nowMs, key, hash, oneIn, cost);)
        {
            if (++tried % stripes.Length == 0) spinner.SpinOnce();
        }
    }

    /// <summary>One in so many, by chance: requests that come in turns are not all of one key.</summary>
    private static bool IsChosen(int oneIn)
    {
        // Xorshift (Marsaglia, 2003). It never leaves 0, where each thread begins.
        var dice = skipDice;
        if (dice == 0) dice = (uint)Environment.CurrentManagedThreadId * 0x9E3779B9 | 1;
        dice ^= dice << 13;
        dice ^= dice >> 17;
        dice ^= dice << 5;
        skipDice = dice;
        return ((dice >> 8) & (uint)(oneIn - 1)) == 0;
    }

    private long NowMs() => time is null
        ? Environment.TickCount64
        : (long)(time.GetTimestamp() * (1_000.0 / time.TimestampFrequency));

    private static ulong RandomSeed() => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
}
