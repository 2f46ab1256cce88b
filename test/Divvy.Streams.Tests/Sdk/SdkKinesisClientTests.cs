using Amazon.Runtime;
using Divvy.Streams.Hosting;
using Divvy.Streams.Kinesis;
using Divvy.Streams.Leases;
using Divvy.Streams.Sdk;
using Divvy.Streams.Tests.Consuming.Fakes;
using Divvy.Streams.Tests.Kinesis;
using Divvy.TestKit.Kinesis;
using Divvy.TestKit.Kinesis.Faithful;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Divvy.Streams.Tests.Sdk;

/// <summary>The official client in place of ours; it also judges the fakes' answers.</summary>
public sealed class SdkKinesisClientTests
{
    private static readonly string Shard = FakeKinesisClient.Id(0);

    [Fact]
    public async Task UseKinesis_InAHost_ReadsAcrossASplitAndLeavesTheClientUsable()
    {
        await using var server = await FaithfulServer.StartAsync(new(TimeProvider.System) { HasQuirks = true });
        using var official = Official(server.Address);
        using var client = new SdkKinesisClient(official);
        var stream = await client.NewStreamAsync();
        await client.PutRecordsAsync(stream, [StreamFixtures.Entry("key", "a"), StreamFixtures.Entry("key", "b")], default);
        await client.SplitShardAsync(stream, Shard, 1, default);
        await client.PutRecordAsync(stream, StreamFixtures.Entry("key", "c"), default);
        var (log, leases) = (new EventLog(), new FakeLeaseStore { GrantsChildren = true });
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(log).AddSingleton<ProcessorScript>()
            .AddKeyedSingleton<ILeaseStore>(typeof(RecordingProcessor), leases)
            .AddStreamConsumer<RecordingProcessor>(options =>
            {
                (options.ApplicationName, options.Streams) = ("billing", [stream]);
                options.Kinesis.Endpoint = new Uri("http://127.0.0.1:1");
                options.UseKinesis(official);
            });

        using (var host = builder.Build())
        {
            await host.StartAsync();
            leases.Grant(stream, Shard);
            await log.WaitForAsync($"{FakeKinesisClient.Id(2)} c");
        }

        log.Events.Take(4).ShouldBe([$"{Shard} initialize", $"{Shard} a", $"{Shard} b", $"{Shard} ended"]);
        await client.MergeShardsAsync(stream, FakeKinesisClient.Id(1), FakeKinesisClient.Id(2), default);
        (await client.ListShardsAsync(stream, default)).Select(shard => (shard.Parents.Length, shard.IsClosed))
            .ShouldBe([(0, true), (1, true), (1, true), (2, false)]);
    }

    [Fact]
    public async Task Calls_Refused_ThrowWhatAWorkerKnows()
    {
        await using var server = await FaithfulServer.StartAsync(new(TimeProvider.System) { ClockOffset = TimeSpan.FromHours(-1) });
        using var official = Official(server.Address);
        using var client = new SdkKinesisClient(official);
        var stream = await client.NewStreamAsync();
        var iterator = await client.GetShardIteratorAsync(stream, Shard, ShardIteratorRequest.Latest, default);
        client.ClockOffset.TotalMinutes.ShouldBe(-60, tolerance: 2);

        var early = await Should.ThrowAsync<KinesisException>(
            client.GetShardIteratorAsync(stream, Shard, ShardIteratorRequest.AtTimestamp(DateTimeOffset.UtcNow), default));
        early.ErrorType.ShouldBe("InvalidArgumentException");
        server.Service.Shard(stream, 0).IsThrottled = true;
        await Should.ThrowAsync<ThroughputExceededException>(client.GetRecordsAsync(iterator, 1, null, default));
        server.Service.ClockOffset = TimeSpan.Zero;
        await Should.ThrowAsync<ExpiredIteratorException>(client.GetRecordsAsync(iterator, 1, null, default));
        await client.DeleteStreamAsync(stream, default);
        await Should.ThrowAsync<StreamNotFoundException>(client.DescribeStreamAsync(stream, default));
    }

    [Fact]
    public async Task Subscribe_OverSeveralSubscriptions_GivesEveryRecordOnceThenTheChildren()
    {
        await using var server = await FanOutServer.StartAsync();
        server.AllowsHttp1 = true;
        using var official = Official(server.Address);
        using var client = new SdkKinesisClient(official);
        using var limit = new CancellationTokenSource(StreamFixtures.Patience);
        var consumer = await client.RegisterStreamConsumerAsync("arn:aws:kinesis:us-east-1:000000000000:stream/s", "app", limit.Token);
        server.Shard(Shard).Append("a");
        server.Disturb(events => events.End());
        var seen = new List<string>();

        await foreach (var batch in client.SubscribeToShardAsync(consumer.Arn, Shard, ShardIteratorRequest.TrimHorizon, null, limit.Token))
        {
            seen.AddRange([.. batch.Records.Select(record => record.Text()), .. batch.Children.Select(child => child.Id)]);
            if (seen.Count == 1)
                server.Shard(Shard).Append("b");
            server.Shard(Shard).Close("child");
        }

        seen.ShouldBe(["a", "b", "child"]);
        server.Positions.Count.ShouldBe(2);
    }

    [Fact]
    public async Task Stream_OfAnotherAccount_IsReadByItsArn()
    {
        await using var server = await FaithfulServer.StartAsync(new(TimeProvider.System));
        using var official = Official(server.Address);
        using var client = new SdkKinesisClient(official);
        var stream = await client.NewStreamAsync();
        await client.PutRecordAsync(stream, StreamFixtures.Entry("key", "a"), default);
        var arn = (await client.DescribeStreamAsync(stream, default)).Arn;
        server.Service.OfAnotherAccount[stream] = true;

        (await client.DescribeStreamAsync(arn, default)).Name.ShouldBe(stream);
        var shard = (await client.ListShardsAsync(arn, default)).Single().Id;
        var first = await client.GetRecordsAsync(await client.GetShardIteratorAsync(arn, shard, ShardIteratorRequest.TrimHorizon, default), 1, null, default);

        first.Records.Single().Text().ShouldBe("a");
        (await client.GetRecordsAsync(first.NextIterator!, 1, null, default)).Records.ShouldBeEmpty();
    }

    private static Amazon.Kinesis.AmazonKinesisClient Official(Uri address) => new(
        new BasicAWSCredentials("key", "secret"),
        new Amazon.Kinesis.AmazonKinesisConfig { ServiceURL = $"{address}", AuthenticationRegion = "us-east-1", MaxErrorRetry = 0 });
}
