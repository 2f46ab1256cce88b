using Divvy.Core.HotKeys;

namespace Divvy.Client.HotKeys;

/// <summary>Options for a <see cref="KeyMeter"/>.</summary>
public sealed class KeyMeterOptions
{
    private const int Parts = 10;

    /// <summary>The length of the sliding window, which advances in tenths. From 100 ms to 10 minutes.
    /// Default: 10 seconds, which follows current traffic and distinguishes 1% from 2% at 200 requests per
    /// second.</summary>
    public TimeSpan Window { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>The number of keys tracked in each tenth of the window. Use a power of two from 8 to 65,536. Counts are
    /// exact up to about a quarter as many keys. A meter uses 320 bytes per key and processor, or twice that with
    /// costs. Default: 256, which finds every key with 1% of the requests among a million keys.</summary>
    public int Keys { get; set; } = 256;

    /// <summary>The number of keys in a report. From 1 to 10,000. Default: 64.</summary>
    public int Top { get; set; } = 64;

    /// <summary>Whether to sample requests at high rates. See <see cref="KeyMeter"/>. Without sampling, each request
    /// costs about 40 ns at any rate. Default: true.</summary>
    public bool Samples { get; set; } = true;

    /// <summary>Returns the validation errors, or an empty list if the options are valid.</summary>
    public IReadOnlyList<string> Validate()
    {
        var errors = new OptionErrors();
        errors.Check(Window, Window.TotalMilliseconds is >= 100 and <= 600_000, "100 ms to 10 min");
        errors.InRange(Top, 1, 10_000);
        errors.AddRange(new KeyWindowOptions { Keys = Keys }.Validate());
        return errors;
    }

    internal KeyWindowOptions ForWindow(ulong secret) => new()
    {
        Epochs = Parts,
        EpochMs = (int)(Window.TotalMilliseconds / Parts),
        Keys = Keys,
        Samples = Samples,
        Secret = secret,
    };

}
