using Divvy.Core.Streams;
using Divvy.Streams.Aggregation;
using Divvy.Streams.Consuming;
using Divvy.Streams.Kinesis;
using Divvy.Streams.Leases;
using Divvy.Streams.Tests.Consuming.Fakes;
using Divvy.Streams.Tests.Kinesis;
using Divvy.TestKit;

namespace Divvy.Streams.Tests.Consuming;

/// <summary>What a processor may checkpoint, through a worker.</summary>
public sealed class TermCheckpointerTests
{
    private static readonly string Shard = ConsumerWorld.Shard;

    [Fact]
    public async Task Write_LeaseOverBeforeTheStoreKnows_IsRefused()
    {
        await using var world = new ConsumerWorld();
        await world.StartAsync("a");
        LeaseTerm? term = null;
        Exception? refused = null;
        world.Script.Process = async (batch, _) =>
        {
            world.Leases.Expire(term!);
            refused = await Record.ExceptionAsync(async () => await batch.Checkpointer.CheckpointAsync(default));
        };
        var begin = new TaskCompletionSource();
        world.Script.Initialize = (_, _) => begin.Task;

        term = world.Grant();
        begin.SetResult();

        await world.Log.WaitForAsync($"{Shard} disposed");
        refused.ShouldBeOfType<LeaseLostException>();
        world.Leases.Writes.Events.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("LATEST")]
    [InlineData("AT_TIMESTAMP")]
    public async Task FixBeginning_LostBeforeTheFirstCheckpoint_TheNextHoldingGetsTheSameRecords(string place)
    {
        await using var world = new ConsumerWorld();
        world.Options.InitialTimestamp = world.Time.GetUtcNow();
        await world.StartAsync();
        var term = world.Grant(new StreamLease(Shard) { Checkpoint = new Checkpoint(place) });
        await world.Kinesis.Calls.WaitForAsync($"read {Shard}");
        world.Put("a");
        world.Put("b");
        await world.PassIdleTimeAsync();
        await world.Log.WaitForAsync($"{Shard} b");

        world.Leases.Lose(term);
        await world.Log.WaitForAsync($"{Shard} disposed");
        // The next holder is another process, which may have been told a later time.
        world.Options.InitialTimestamp = world.Time.GetUtcNow() + TimeSpan.FromHours(1);
        world.Grant();

        await world.Log.WaitForAsync($"{Shard} b", times: 2);
        world.Processed(Shard).ShouldBe(["initialize", "a", "b", "lost", "disposed", "initialize", "a", "b"]);
    }

    [Fact]
    public async Task Write_InsideAnAggregate_TheNextHoldingGoesOnBehindIt()
    {
        await using var world = new ConsumerWorld();
        world.Script.Process = async (batch, token) =>
        {
            if (batch.Records.Count == 3)
                await batch.Checkpointer.CheckpointAsync(batch.Records[1], token);
        };
        await world.StartAsync();
        var aggregate = Aggregator.Pack([.. new[] { "a", "b", "c" }.Select(text => StreamFixtures.Entry("key", text))]);
        world.Kinesis.Put(ConsumerWorld.Stream, Shard, aggregate.Data.ToArray());
        var term = world.Grant();
        await world.Log.WaitForAsync($"{Shard} c");

        world.Leases.Lease(Shard).Checkpoint.SubSequenceNumber.ShouldBe(1);
        world.Leases.Lose(term);
        await world.Log.WaitForAsync($"{Shard} disposed");
        world.Grant();

        await world.Log.WaitForAsync($"{Shard} c", times: 2);
        world.Processed(Shard).ShouldBe(
            ["initialize", "a", "b", "c", "lost", "disposed", "initialize", "c"]);
    }

    [Fact]
    public async Task Write_RecordNotDelivered_IsRefused()
    {
        await using var world = new ConsumerWorld();
        await world.StartAsync("a");
        Exception? refused = null;
        world.Script.Process = async (batch, token) => refused = await Record.ExceptionAsync(
            async () => await batch.Checkpointer.CheckpointAsync(
                new StreamRecord { PartitionKey = "x", SequenceNumber = new string('9', 60), Data = default }, token));
        world.Grant();

        await world.Log.WaitForAsync($"{Shard} a");

        refused.ShouldBeOfType<ArgumentException>();
    }

    [Fact]
    public async Task Write_Twice_IsWrittenOnceAndAnnouncementsPass()
    {
        await using var world = new ConsumerWorld();
        await world.StartAsync("a");
        world.Script.Process = async (batch, token) =>
        {
            await batch.Checkpointer.AnnounceAsync(batch.Records[0], new byte[] { 7 }, token);
            await batch.Checkpointer.CheckpointAsync(batch.Records[0], token);
            await batch.Checkpointer.CheckpointAsync(token);
        };
        world.Grant();

        await world.Log.WaitForAsync($"{Shard} a");

        world.Leases.Writes.Events.ShouldBe([$"announce {Shard}", $"checkpoint {Shard}"]);
    }

    [Fact]
    public async Task Checkpoint_FromATimerDuringABatch_CoversOnlyEarlierBatches()
    {
        await using var world = new ConsumerWorld();
        var running = new TaskCompletionSource<ICheckpointer>(TaskCreationOptions.RunContinuationsAsynchronously);
        var mayEnd = new TaskCompletionSource();
        world.Script.Process = (batch, _) =>
        {
            if (batch.Records[0] == world.Records[0])
                return Task.CompletedTask;
            running.SetResult(batch.Checkpointer);
            return mayEnd.Task;
        };
        world.Options.GetRecordsLimit = 1;
        await world.StartAsync("a", "b");
        var term = world.Grant();
        var checkpointer = await Eventually.Within(running.Task, "the second batch");

        await checkpointer.CheckpointAsync(default);
        world.Leases.Lease(Shard).Checkpoint.SequenceNumber.ShouldBe(world.Records[0].SequenceNumber);
        mayEnd.SetResult();
        await world.Log.WaitForAsync($"{Shard} b");
        world.Leases.Lose(term);
        await world.Log.WaitForAsync($"{Shard} disposed");

        world.Leases.Writes.Events.ShouldBe([$"checkpoint {Shard}"]);
    }

    [Fact]
    public async Task Checkpoint_InABatchThatThrowsAfterwards_CoversItOnlyOnceItHasSucceeded()
    {
        await using var world = new ConsumerWorld();
        var writesSeen = new List<int>();
        world.Script.Process = async (batch, token) =>
        {
            await batch.Checkpointer.CheckpointAsync(token);
            writesSeen.Add(world.Leases.Writes.Events.Count);
            if (batch.Attempt == 1)
                throw new TimeoutException();
        };
        await world.StartAsync("a");
        world.Grant();

        await world.PassBackoffsAsync(1);
        await world.Leases.Writes.WaitForAsync($"checkpoint {Shard}");

        writesSeen.ShouldBe([0, 0]);
        world.Processed(Shard).ShouldBe(["initialize", "a"]);
        world.Leases.Lease(Shard).Checkpoint.SequenceNumber.ShouldBe(world.Records[0].SequenceNumber);
    }

    [Fact]
    public async Task Checkpoint_RecordOfAnotherShardWithANumberInBetween_IsRejected()
    {
        await using var world = new ConsumerWorld(shards: 2);
        await world.StartAsync("a");
        var foreign = world.Kinesis.Put(ConsumerWorld.Stream, FakeKinesisClient.Id(1), "x");
        world.Put("b");
        Exception? rejected = null;
        world.Script.Process = async (batch, token) =>
            rejected = await Record.ExceptionAsync(async () => await batch.Checkpointer.CheckpointAsync(foreign, token));
        world.Grant();

        await world.Log.WaitForAsync($"{Shard} b");

        rejected.ShouldBeOfType<ArgumentException>();
        world.Leases.Writes.Events.ShouldBeEmpty();
    }

    [Fact]
    public async Task Checkpoint_ThroughTheCheckpointerOfAnEarlierTerm_FailsOnlyThatAttempt()
    {
        await using var world = new ConsumerWorld();
        ICheckpointer? first = null;
        Exception? rejected = null;
        world.Script.Process = async (batch, token) =>
        {
            first ??= batch.Checkpointer;
            if (first == batch.Checkpointer || batch.Attempt > 1)
                return;
            rejected = await Record.ExceptionAsync(async () => await first.CheckpointAsync(batch.Records[0], token));
            throw rejected!;
        };
        await world.StartAsync("a");
        var term = world.Grant();
        await world.Log.WaitForAsync($"{Shard} a");
        world.Leases.Lose(term);
        await world.Log.WaitForAsync($"{Shard} disposed");

        world.Grant();
        await world.PassBackoffsAsync(1);

        await world.Log.WaitForAsync($"{Shard} a", times: 2);
        rejected.ShouldBeOfType<LeaseLostException>();
    }
}
