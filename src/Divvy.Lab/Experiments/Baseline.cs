using Divvy.Lab.Measurement;

namespace Divvy.Lab.Experiments;

/// <summary>What a lab has measured under load while nothing was disturbed. Its limits on times follow from this, so
/// that they mean the same on a slow machine and on a fast one. docs/labs/verdicts.md has the rules.</summary>
/// <param name="PerSecond">The load, in requests or records.</param>
/// <param name="RoundTripMs">How long a slow request took: the 99th percentile.</param>
/// <param name="Use">Who used the processors meanwhile.</param>
internal sealed record Baseline(int PerSecond, double RoundTripMs, ProcessorUse Use)
{
    /// <summary>The load with which a lab finds out what the machine sustains, and the least that it chooses.</summary>
    public const int TrialPerSecond = 200;

    /// <summary>The most that a lab chooses.</summary>
    public const int MaxPerSecond = 2_000;

    /// <summary>Beyond this, limits would grow so much that they could not find a fault.</summary>
    public const double MaxRoundTripMs = 100;

    /// <summary>The part of the processors that a chosen load uses. The rest is for the disturbance.</summary>
    private const double ChosenShare = 0.4;

    private const double MaxShare = 0.8;
    private const int RateStep = 50;
    private const int MaxAttempts = 3;

    /// <summary>Why the machine does not sustain this load; null: it does.</summary>
    public string? Overload
    {
        get
        {
            if (Use.LabShare > MaxShare)
                return $"a load of {PerSecond} per second alone takes {100 * Use.LabShare:0}% of the processors";
            return RoundTripMs > MaxRoundTripMs
                ? $"requests take {RoundTripMs:0} ms although nothing is disturbed"
                : Use.Overload;
        }
    }

    /// <summary>The load that would leave enough of the processors for a disturbance.</summary>
    public int SustainedPerSecond
    {
        get
        {
            var rate = Math.Clamp(PerSecond * ChosenShare / Use.LabShare, TrialPerSecond, MaxPerSecond);
            return (int)Math.Round(rate / RateStep) * RateStep;
        }
    }

    /// <summary>Repeats a measurement that finds the machine overloaded, so that a brief stall does not void all the
    /// scenarios after it.</summary>
    public static async Task<Baseline> MeasureAsync(Func<Task<Baseline>> measure)
    {
        var baseline = await measure();
        for (var attempt = 1; attempt < MaxAttempts && baseline.Overload is not null; attempt++)
            baseline = await measure();
        return baseline;
    }

    /// <summary>Returns the limit for something that takes a fixed time and some round trips.</summary>
    public double LimitMs(double fixedMs, int roundTrips) =>
        fixedMs + (roundTrips * Math.Min(RoundTripMs, MaxRoundTripMs));

    /// <summary>The same in seconds.</summary>
    public double LimitSeconds(TimeSpan fixedTime, int roundTrips) =>
        LimitMs(fixedTime.TotalMilliseconds, roundTrips) / 1000;

    public override string ToString() =>
        $"undisturbed: {PerSecond} per second, round trip p99 {RoundTripMs:0.0} ms, "
        + $"{100 * Use.LabShare:0}% of the processors";
}
