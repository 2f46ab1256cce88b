using Divvy.Lab.Streams.Production;
using Divvy.Streams.Kinesis;
using Divvy.TestKit;

namespace Divvy.Lab.Tests.Streams.Production;

/// <summary>The producer's pace, on virtual time.</summary>
public sealed class ProducerTests
{
    private static readonly TimeSpan pause = TimeSpan.FromMilliseconds(100);

    private readonly ManualTimeProvider clock = new();
    private readonly List<int> batches = [];

    [Fact]
    public async Task Run_Duration_WritesABatchEachPauseAndNoneMore()
    {
        var run = RunAsync(new ProduceSettings(50, pause, null, TimeSpan.FromSeconds(1)), default);
        for (var batch = 1; batch < 10; batch++)
        {
            await clock.WaitForTimerAsync(pause);
            batches.Count.ShouldBe(batch);
            clock.Advance(pause);
        }

        var report = await run.WaitAsync(ManualTimeProvider.DefaultWait);

        report.Records.ShouldBe(500);
        batches.ShouldAllBe(size => size == 50);
    }

    [Fact]
    public async Task Run_Count_EndsWithASmallerBatch()
    {
        var report = await RunAsync(new ProduceSettings(50, TimeSpan.Zero, 120, null), default);

        report.Records.ShouldBe(120);
        batches.ShouldBe([50, 50, 20]);
    }

    [Fact]
    public async Task Run_AskedToStop_EndsWithAWholeBatch()
    {
        using var stop = new CancellationTokenSource();
        var run = RunAsync(new ProduceSettings(50, pause, null, null), stop.Token);
        await clock.WaitForTimerAsync(pause);

        await stop.CancelAsync();

        (await run.WaitAsync(ManualTimeProvider.DefaultWait)).Records.ShouldBe(50);
    }

    private Task<ProduceReport> RunAsync(ProduceSettings settings, CancellationToken stop) =>
        new Producer(PutAsync, "s", "run", new EventSource("run", 100, new Random(1)), clock)
            .RunAsync(settings, _ => { }, stop);

    /// <summary>Stores nothing, and says how large the batches were.</summary>
    private Task PutAsync(string stream, IReadOnlyList<PutEntry> entries, CancellationToken cancellationToken)
    {
        batches.Add(entries.Count);
        return Task.CompletedTask;
    }
}
