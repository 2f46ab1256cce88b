using System.Diagnostics;
using Divvy.Commands.Output;
using Divvy.Lab.Experiments;
using Divvy.Lab.Measurement;
using Divvy.Streams.Kinesis;

namespace Divvy.Lab.Rebalancing.Stages;

/// <summary>Measures a stage while nothing is disturbed. Its round trip is a request to the Kinesis emulator, which
/// waits among the workers' requests.</summary>
internal static class KclBaseline
{
    /// <summary>The round trips from one worker's last record to the next worker's start, if several leases move at
    /// once.</summary>
    public const int HandoffRoundTrips = 10;

    /// <summary>The round trips of all the handoffs that restore the balance.</summary>
    public const int BalanceRoundTrips = 100;

    private static readonly TimeSpan warmUp = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan duration = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan interval = TimeSpan.FromMilliseconds(15);

    /// <summary>Writes records at a low rate for a while, and returns the rate that the machine sustains.</summary>
    public static async Task<int> ChooseRateAsync(KclStage stage, CancellationToken cancellationToken)
    {
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var producing = stage.ProduceAsync("trial", Baseline.TrialPerSecond, enough.Token);
        try
        {
            var trial = await MeasureAsync(stage, Baseline.TrialPerSecond, cancellationToken);
            return trial.SustainedPerSecond;
        }
        finally
        {
            await enough.CancelAsync();
            await producing;
        }
    }

    /// <summary>Measures while records are being written at this rate.</summary>
    public static async Task<Baseline> MeasureAsync(KclStage stage, int perSecond, CancellationToken cancellationToken)
    {
        await Task.Delay(warmUp, cancellationToken);
        return await Baseline.MeasureAsync(() => MeasureOnceAsync(stage, perSecond, cancellationToken));
    }

    private static async Task<Baseline> MeasureOnceAsync(
        KclStage stage, int perSecond, CancellationToken cancellationToken)
    {
        var meter = new ProcessorMeter();
        var roundTrips = new List<double>();
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < duration;)
        {
            roundTrips.Add(await RoundTripMsAsync(stage, cancellationToken));
            await Task.Delay(interval, cancellationToken);
        }
        return new Baseline(perSecond, Quantile.NearestRank(roundTrips, 0.99), meter.Read());
    }

    private static async Task<double> RoundTripMsAsync(KclStage stage, CancellationToken cancellationToken)
    {
        var start = Stopwatch.GetTimestamp();
        try
        {
            await stage.Kinesis.DescribeStreamAsync(stage.Stream, cancellationToken);
        }
        catch (KinesisException failure)
        {
            throw new CommandException(ExitCode.Failed, failure.Message, failure);
        }
        return Stopwatch.GetElapsedTime(start).TotalMilliseconds;
    }
}
