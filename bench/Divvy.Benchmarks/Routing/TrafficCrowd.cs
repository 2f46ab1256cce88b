using Divvy.Client.Metering;
using Divvy.Client.Servers;
using Divvy.Core.Identity;

namespace Divvy.Benchmarks.Routing;

/// <summary>Runs the SDK's traffic meters and reporters for many instances, for bench/coordination. It
/// records requests without making them, so the servers get nothing but the reports.</summary>
internal static class TrafficCrowd
{
    private const int RequestsPerSecond = 2_000;

    /// <summary>Runs until the process is stopped. One request in a thousand fails.</summary>
    public static async Task RunAsync(IReadOnlyList<Uri> servers, string space, int instances, int shards)
    {
        var ids = Enumerable.Range(0, shards).Select(number => new ShardId($"{number}")).Chunk(shards / instances).ToList();
        var reporters = Enumerable.Range(1, instances).Select(number =>
            new TrafficReporter(space, $"instance-{number}", ServerChannels.Connect(servers), TimeProvider.System)).ToList();
        foreach (var reporter in reporters)
        {
            reporter.Enable();
            reporter.Meter.MakeContinuous();
            _ = reporter.RunAsync(CancellationToken.None);
            // Real instances do not start at the same moment.
            await Task.Delay(1_000 / instances);
        }
        var dice = new Random(1);
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(500));
        while (await pace.WaitForNextTickAsync())
        {
            foreach (var (reporter, own) in reporters.Zip(ids))
            {
                for (var request = 0; request < RequestsPerSecond / 2; request++)
                    reporter.Meter.Record(own[dice.Next(own.Length)], 100 << dice.Next(8), dice.Next(1_000) == 0);
            }
        }
    }
}
