using Divvy.Lab.Experiments;
using Divvy.Lab.HotPartition.Shards;
using Divvy.Lab.Load.Profiles;
using Divvy.Lab.Measurement;

namespace Divvy.Lab.HotPartition.Stages;

/// <summary>The running lab, as the scenarios use it.</summary>
internal sealed class HotStage(HotSettings settings, HotClient client, ShardWatch watch, TimeSpan duration)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Undisturbed = TimeSpan.FromSeconds(3);

    private readonly List<HotRun> runs = [];
    private Baseline? baseline;

    public HotSettings Settings => settings;

    public HotClient Client => client;

    /// <summary>Names the moment in the pictures.</summary>
    public void Mark(string what) => watch.Mark(what);

    /// <summary>What the loads measured, in their order.</summary>
    public IReadOnlyList<HotRun> Runs => runs;

    /// <summary>Returns the undisturbed phase, which the first call measures: as many requests as in the heaviest
    /// load, but for uniform keys. The loads are not adapted to the machine, because they have to exceed a shard's
    /// capacity.</summary>
    public async Task<Baseline> BaselineAsync(CancellationToken cancellationToken)
    {
        if (baseline is not null)
            return baseline;
        watch.Mark("undisturbed");
        var load = LoadProfile.Of(LoadProfile.Uniform, LoadProfile.Of("celebrity").PerSecond);
        await SendAsync(load, WarmUp, null, cancellationToken);
        baseline = await Baseline.MeasureAsync(async () =>
        {
            var meter = new ProcessorMeter();
            var seen = await SendAsync(load, Undisturbed, null, cancellationToken);
            var roundTripMs = Math.Max(0, seen.Overall.P99Ms - settings.ServiceTime.TotalMilliseconds);
            return new Baseline((int)Math.Round(load.PerSecond), roundTripMs, meter.Read());
        });
        return baseline;
    }

    /// <summary>Sends a load to the gateway, with all counts set back before it.</summary>
    /// <param name="name">As pictures call it.</param>
    /// <param name="profile">The load.</param>
    /// <param name="meanwhile">What else to do while it runs.</param>
    /// <param name="cancellationToken">Ends the scenario.</param>
    public async Task<HotRun> LoadAsync(
        string name, string profile, Func<Task>? meanwhile, CancellationToken cancellationToken)
    {
        await client.ResetAsync(cancellationToken);
        watch.Mark(name);
        var seen = await SendAsync(LoadProfile.Of(profile), duration, meanwhile, cancellationToken);
        var run = new HotRun(name, seen, await client.StatsAsync(cancellationToken));
        runs.Add(run);
        return run;
    }

    private async Task<ProfileReport> SendAsync(
        LoadProfile load, TimeSpan length, Func<Task>? meanwhile, CancellationToken cancellationToken)
    {
        var recorder = new ProfileRecorder(load);
        using var http = ProfileLoad.ClientOf(settings.Gateway, RequestTimeout);
        var runner = new ProfileRunner(load, http, length, recorder, TimeProvider.System);
        await runner.PrepareAsync(cancellationToken);
        var running = runner.RunAsync(cancellationToken);
        var watching = meanwhile?.Invoke() ?? Task.CompletedTask;
        // The counts of the last seconds are still those of the load.
        await Task.WhenAll(running, watching);
        cancellationToken.ThrowIfCancellationRequested();
        return recorder.Report(await running);
    }
}

/// <summary>One load, and what the shards say right after it.</summary>
internal sealed record HotRun(string Name, ProfileReport Load, ShardStats[] Shards)
{
    public long Accesses => Shards.Sum(shard => shard.TotalAccesses);

    /// <summary>The busiest shard.</summary>
    public ShardStats Hottest => Shards.MaxBy(shard => shard.TotalAccesses)!;

    /// <summary>Its part of what reached all shards, in percent.</summary>
    public double HottestShare => 100.0 * Hottest.TotalAccesses / Math.Max(1, Accesses);
}
