using System.Diagnostics.Metrics;
using Divvy.Core.Streams;
using Divvy.Streams.Aggregation;
using Divvy.Streams.Consuming;
using Divvy.Streams.Kinesis;
using Divvy.Streams.Tests.Consuming.Fakes;
using Divvy.Streams.Tests.Kinesis;

namespace Divvy.Streams.Tests.Consuming;

/// <summary>Aggregates whose second record belongs to another shard, under each poison policy.</summary>
public sealed class MisplacedAggregateTests
{
    private static readonly string Shard = ConsumerWorld.Shard;

    [Fact]
    public async Task Retry_ProcessesThemCountsThemAndReportsOnce()
    {
        var counted = 0L;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "divvy.streams.misplaced")
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, records, _, _) => Interlocked.Add(ref counted, records));
        listener.Start();
        await using var world = new ConsumerWorld();
        world.Options.GetRecordsLimit = 1;

        await BeginAsync(world);

        await world.Log.WaitForAsync($"{Shard} d");
        world.Processed(Shard).ShouldBe(["initialize", "a", "b", "x1", "x2", "c", "y1", "y2", "d"]);
        world.Reports.Events.ShouldBe([$"AggregateMisplaced {Shard} x2"]);
        counted.ShouldBe(2);
    }

    [Theory]
    [InlineData(PoisonAction.Skip, false)]
    [InlineData(PoisonAction.Retry, true)]
    public async Task Skip_HandsOnlyThemToTheDeadLettersInTheirPlace(PoisonAction action, bool skipsMisplaced)
    {
        await using var world = new ConsumerWorld();
        world.Options.Poison.Action = action;
        world.Options.Poison.SkipMisplaced = skipsMisplaced;
        world.Options.Poison.OnSkip = (poison, _) =>
        {
            poison.Failure.Message.ShouldContain("another shard");
            world.Log.Add($"{Shard} ({poison.Record.Text()})");
            return default;
        };

        await BeginAsync(world);

        await world.Log.WaitForAsync($"{Shard} d");
        world.Processed(Shard).ShouldBe(["initialize", "a", "b", "x1", "(x2)", "c", "y1", "(y2)", "d"]);
        world.Reports.Events.ShouldBe([$"AggregateMisplaced {Shard} x2"]);
    }

    [Fact]
    public async Task StopShard_StopsBeforeThem()
    {
        await using var world = new ConsumerWorld();
        world.Options.Poison.Action = PoisonAction.StopShard;
        world.Options.AutoCheckpoint = TimeSpan.Zero;

        var aggregate = await BeginAsync(world);

        await world.Leases.Writes.WaitForAsync($"checkpoint {Shard}", times: 2);
        world.Worker.Shards.Single().Phase.ShouldBe(ShardPhase.Stopped);
        world.Leases.Lease(Shard).Checkpoint.ShouldBe(new Checkpoint(aggregate.SequenceNumber));
    }

    /// <summary>Returns the first aggregate.</summary>
    private static async Task<StreamRecord> BeginAsync(ConsumerWorld world)
    {
        await world.StartAsync("a", "b");
        var first = PutAggregate("x");
        world.Put("c");
        PutAggregate("y");
        world.Put("d");
        world.Grant(new StreamLease(Shard) { HashKeys = new HashKeyRange(0, 1) });
        return first;

        StreamRecord PutAggregate(string name) => world.Kinesis.Put(ConsumerWorld.Stream, Shard, Aggregator.Pack(
            [.. Enumerable.Range(1, 2).Select(key => StreamFixtures.Entry("key", $"{name}{key}") with { ExplicitHashKey = $"{key}" })])
            .Data.ToArray());
    }
}
