using Divvy.Lab.Rebalancing.Stages;
using Divvy.Lab.Streams.Consuming;

namespace Divvy.Lab.Tests.Rebalancing.Stages;

public sealed class LateBatchesTests
{
    private readonly LateBatches batches = new("sleeper");

    [Fact]
    public void InTheMiddle_RecordsWithoutCheckpoint_NamesTheShard()
    {
        Take("sleeper", ConsumeEvent.Record, "s1", 1);
        Take("sleeper", ConsumeEvent.Record, "s2", 2);
        Take("sleeper", ConsumeEvent.Checkpointed, "s2");
        Take("other", ConsumeEvent.Record, "s3", 3);

        batches.InTheMiddle.ShouldBe(["s1"]);
    }

    [Fact]
    public void Missing_RefusedBatch_IsWhatNobodyElseProcessed()
    {
        Take("other", ConsumeEvent.Record, "s1", 1);
        Take("sleeper", ConsumeEvent.Record, "s1", 1);
        Take("sleeper", ConsumeEvent.Record, "s1", 2);
        Take("sleeper", ConsumeEvent.Refused, "s1");

        (batches.Unkept, batches.Missing).ShouldBe((2, 1));
        Take("other", ConsumeEvent.Record, "s1", 2);
        batches.Missing.ShouldBe(0);
    }

    [Fact]
    public void Unkept_CheckpointedBatch_IsKept()
    {
        Take("sleeper", ConsumeEvent.Record, "s1", 1);
        Take("sleeper", ConsumeEvent.Checkpointed, "s1");
        Take("sleeper", ConsumeEvent.Lost, "s1");

        (batches.Unkept, batches.Missing).ShouldBe((0, 0));
    }

    [Fact]
    public void Missing_BatchWhoseCheckpointWasInFlightAtTheStop_IsCountedApart()
    {
        Take("sleeper", ConsumeEvent.Record, "s1", 1);
        Take("sleeper", ConsumeEvent.Checkpointing, "s1");
        Take("sleeper", ConsumeEvent.Record, "s2", 2);
        batches.NoteStop();
        batches.InTheMiddle.ShouldBe(["s2"]);
        batches.AreTakenOver.ShouldBeFalse();

        Take("sleeper", ConsumeEvent.Refused, "s1");
        Take("sleeper", ConsumeEvent.Checkpointing, "s2");
        Take("sleeper", ConsumeEvent.Refused, "s2");

        (batches.Missing, batches.StoredUnnoticed).ShouldBe((1, 1));
    }

    private void Take(string worker, ConsumeEvent happened, string shard, long number = 0) =>
        batches.Take(new(0, worker, happened, shard, "run", "key", number));
}
