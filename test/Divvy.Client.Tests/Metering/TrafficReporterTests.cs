using System.Threading.Channels;
using Divvy.Client.Hosting;
using Divvy.Client.Metering;
using Divvy.Client.Servers;
using Divvy.Core.Identity;
using Divvy.Rpc;
using Divvy.Rpc.InProcess;
using Divvy.Rpc.Sharding;
using Divvy.TestKit;

namespace Divvy.Client.Tests.Metering;

public sealed class TrafficReporterTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly ManualTimeProvider time = new();
    private readonly Channel<TrafficReport> reports = Channel.CreateUnbounded<TrafficReport>();
    private readonly CancellationTokenSource stop = new();
    private readonly TaskCompletionSource rejected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool isAway;

    [Fact]
    public void Take_MoreShardsThanFit_NamesTheFailingAndTheSlowestAndCountsAll()
    {
        var meter = new TrafficMeter();
        meter.Record(new ShardId("failed"), 20, failed: true);
        meter.Take(0, 1);
        for (var shard = 1; shard <= 1_000; shard++)
            meter.Record(new ShardId($"{shard}"), shard == 7 ? 900_000 : 1_000, failed: false);
        var sample = meter.Take(1, 1);
        (sample.Shards.Count, sample.Total.Latencies.Sum(count => count), sample.Total.Errors).ShouldBe((TrafficMeter.MaxShards, 1_000, 0u));
        sample.Shards.Select(shard => shard.Shard).Intersect(["failed", "7"]).Count().ShouldBe(2);
        meter.Take(61, 1).Shards.ShouldBeEmpty();
    }

    [Fact]
    public void Take_ARequestThatOutlastsItsShardsCounter_IsCounted()
    {
        var (traffic, meter, shard) = (new TrafficMeter(), new ShardMeter(time), new ShardId("1"));
        meter.CounterIn(traffic, shard).Record(20, failed: false);
        traffic.Take(0, 1);
        traffic.Take(60, 1).Shards.ShouldBeEmpty();
        meter.CounterIn(traffic, shard).Record(20, failed: true);
        traffic.Take(61, 1).Total.Errors.ShouldBe(1u);
    }

    [Fact]
    public async Task Samples_WhileTheServersAreAway_AreSentLater()
    {
        var reporter = Start("");
        isAway = true;
        reporter.Meter.RecordUnanswered(new ShardId("3"));
        await time.PassAsync(Second);
        await rejected.Task.Within("the first attempt");
        for (var second = 0; second < 30; second++)
            await time.PassAsync(Second);
        isAway = false;
        var sample = (await NextAsync()).Samples.ShouldHaveSingleItem();
        (sample.Second, sample.Total.Unanswered, sample.Shards[0].Shard).ShouldBe((0, 1u, "3"));
    }

    [Fact]
    public async Task Samples_OfAnIdleInstance_AreSentInBatches()
    {
        Start("a").Meter.MakeContinuous();
        await time.PassAsync(Second);
        (await Eventually.Get(reports.Reader, "the first report")).Samples.Count.ShouldBe(1);
        (await NextAsync()).Samples.Count.ShouldBeGreaterThanOrEqualTo(TrafficOutbox.IdleBatch);
    }

    [Fact]
    public async Task Samples_OfAReporterThatStartsWithinASecond_EndWithThatSecond()
    {
        time.Advance(0.75 * Second);
        Start("a").Meter.MakeContinuous();
        await time.PassAsync(0.25 * Second);
        (await Eventually.Get(reports.Reader, "the first report")).Now.ShouldBe(1);
    }

    public void Dispose()
    {
        stop.Cancel();
        stop.Dispose();
    }

    private async Task<TrafficReport> NextAsync()
    {
        await Eventually.Until(
            async () =>
            {
                await time.PassAsync(Second);
                return reports.Reader.Count > 0;
            },
            "a report");
        return await reports.Reader.ReadAsync();
    }

    private TrafficReporter Start(string instance)
    {
        var services = new RpcServices().Unary(HistoryMethods.ReportTraffic, (report, _) =>
        {
            if (isAway)
            {
                rejected.TrySetResult();
                throw new RpcException(RpcStatusCode.Unavailable, "away");
            }
            reports.Writer.TryWrite(report);
            return new(new TrafficReportResponse { IsShared = true });
        });
        var reporter = new TrafficReporter("game", instance, new ServerChannels([new InProcessChannel(services)]), time);
        reporter.Enable();
        _ = reporter.RunAsync(stop.Token);
        return reporter;
    }
}
