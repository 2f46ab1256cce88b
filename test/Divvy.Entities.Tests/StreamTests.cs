using System.Text;
using Divvy.Core.Streams;
using Divvy.Entities.Tests.Fixtures;
using Divvy.Records;
using Divvy.Streams.Consuming;
using Divvy.Streams.Feeding;
using Divvy.Streams.Kinesis;
using Divvy.TestKit;

namespace Divvy.Entities.Tests;

public sealed class StreamTests : ICheckpointer
{
    private int checkpoints;

    public Checkpoint Written => throw new NotSupportedException();

    [Fact]
    public async Task Records_ReadAgainAndFromAChildShard_TakeEffectOnce()
    {
        await using var world = await World.StartAsync();

        await ProcessAsync(world, "parent", ("9", 0, "a"), ("10", 0, "b"), ("10", 1, "c"));
        await world.Cluster.OwnerOf("k").CrashAsync();
        await world.AdvanceAsync(TimeSpan.FromDays(6));
        await ProcessAsync(world, "parent", ("10", 0, "b"), ("10", 1, "c"), ("10", 10, "d"));
        await ProcessAsync(world, "child", ("1", 0, "e"));

        (await world["k"].ItemsAsync()).ShouldBe(["a", "b", "c", "d", "e"]);
        checkpoints.ShouldBe(3);
    }

    [Fact]
    public async Task Record_WhoseMethodKeepsFailing_IsParkedBeforeTheCheckpoint()
    {
        await using var world = await World.StartAsync(1, options => options.MaxAttempts = 2);
        world.Script.Fail("bad");

        var batch = ProcessAsync(world, "shard", ("1", 0, "bad"), ("2", 0, "next"));
        await world.Clock.WaitForTimerAsync(TimeSpan.FromSeconds(1));
        checkpoints.ShouldBe(0);
        world.Clock.Advance(TimeSpan.FromSeconds(1));
        await batch.Within("the batch");

        (await world["k"].ItemsAsync()).ShouldBe(["next"]);
        ((await world.ValuesAsync("k", ValueNames.Parked)).Count, checkpoints).ShouldBe((1, 1));
    }

    [Fact]
    public async Task Record_ThatCannotBeRead_IsNamedAfterThoseBeforeItAreApplied()
    {
        await using var world = await World.StartAsync(1);

        var failure = await Should.ThrowAsync<RecordFailedException>(ProcessAsync(world, "shard", ("1", 0, "a"), ("2", 0, ""), ("3", 0, "c")));

        (failure.Record.SequenceNumber, checkpoints).ShouldBe(("2", 0));
        (await world["k"].ItemsAsync()).ShouldBe(["a"]);
    }

    ValueTask ICheckpointer.CheckpointAsync(CancellationToken cancellationToken)
    {
        checkpoints++;
        return default;
    }

    ValueTask ICheckpointer.CheckpointAsync(StreamRecord record, CancellationToken cancellationToken) => throw new NotSupportedException();

    ValueTask ICheckpointer.AnnounceAsync(StreamRecord record, ReadOnlyMemory<byte> state, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    private Task ProcessAsync(World world, string shard, params (string Sequence, int Part, string Text)[] records)
    {
        var route = new RecordRoute<Probe>(
            world.ClientFor("k").Transport,
            (probe, record) => probe.Append(record.Data.IsEmpty ? throw new FormatException() : Encoding.UTF8.GetString(record.Data.Span)),
            record => record.PartitionKey);
        return new EntityProcessor<Probe>(route, world.Clock).ProcessAsync(
            new()
            {
                Stream = "stream",
                Shard = shard,
                Records =
                [
                    .. records.Select(one => new StreamRecord
                    {
                        PartitionKey = "k", SequenceNumber = one.Sequence, SubSequenceNumber = one.Part, Data = Encoding.UTF8.GetBytes(one.Text),
                    }),
                ],
                BehindLatest = default,
                Attempt = 1,
                Checkpointer = this,
            },
            default);
    }
}
