using Divvy.Core.Streams;
using Divvy.Streams.Tests.Consuming.Fakes;

namespace Divvy.Streams.Tests.Consuming;

/// <summary>Reading under the service's limits and habits.</summary>
public sealed class ShardReaderTests
{
    [Fact]
    public async Task Read_TwelveShardsThrottled_OthersAreReadAsOftenAsEver()
    {
        using var rig = new ReaderRig(shards: 60);
        foreach (var shard in rig.Shards.Take(12))
            shard.IsThrottled = true;

        rig.Begin(Checkpoint.TrimHorizon);
        await rig.PassAsync(10);

        rig.Shards.Skip(12).Min(shard => shard.Reads).ShouldBeGreaterThanOrEqualTo(12);
    }

    [Fact]
    public async Task Read_OpenShardAnswersWithoutIterator_GoesOn()
    {
        using var rig = new ReaderRig();
        rig.Put("a", "b");
        rig.Shards[0].MissingIterators = 8;

        rig.Begin(Checkpoint.TrimHorizon);
        await rig.PassAsync(30);
        rig.Put("c");
        await rig.PassAsync(2);

        rig.Read.ShouldBe(["a", "b", "c"]);
    }

    [Fact]
    public async Task Read_ClosedShardAnswersWithoutIteratorBeforeItsEnd_IsReadToItsEnd()
    {
        using var rig = new ReaderRig();
        rig.Put("a", "b");
        await rig.Client.SplitShardAsync(ReaderRig.Stream, rig.Shards[0].Id, 100, default);
        (rig.Shards[0].MissingIterators, rig.Shards[0].EmptyAnswers) = (3, 3);

        rig.Begin(Checkpoint.TrimHorizon);
        await rig.PassAsync(5);

        rig.Read.ShouldBe(["a", "b", "end"]);
    }

    [Fact]
    public async Task Read_FromNowByAClockThatIsAhead_BeginsAtTheServicesNow()
    {
        using var rig = new ReaderRig(clockOffsetSeconds: -120);
        rig.Put("old");
        await rig.PassAsync(60);

        rig.Begin(Checkpoint.AtTimestamp, rig.Time.GetUtcNow());
        rig.Put("new");
        await rig.PassAsync(2);

        rig.Read.ShouldBe(["new"]);
        rig.Shards[0].Served.ShouldBe(1);
    }

    [Theory]
    [InlineData(0, 90, false)]
    [InlineData(0, 90, true)]
    [InlineData(-120, 400, false)]
    [InlineData(120, 400, false)]
    public async Task Read_OutageOfAQuietShardAtLatest_GoesOnWhereThatWas(int clockOffset, int seconds, bool fromTheStart)
    {
        using var rig = new ReaderRig(clockOffsetSeconds: clockOffset);
        rig.Put("old");
        await rig.PassAsync(60);
        rig.Service.IsDown = fromTheStart;
        rig.Begin(Checkpoint.Latest);
        await rig.PassAsync(2);

        rig.Service.IsDown = true;
        rig.Put("meanwhile");
        await rig.PassAsync(seconds);
        rig.Service.IsDown = false;
        await rig.PassAsync(15);

        rig.Read.ShouldBe(["meanwhile"]);
        rig.Shards[0].Served.ShouldBe(1);
    }

    [Fact]
    public async Task Read_ThrottledUntilTheIteratorExpires_LosesAndRepeatsNothing()
    {
        using var rig = new ReaderRig();
        rig.Put("a");
        rig.Begin(Checkpoint.TrimHorizon);
        await rig.PassAsync(1);

        rig.Shards[0].IsThrottled = true;
        rig.Put("b");
        await rig.PassAsync(320);
        rig.Shards[0].IsThrottled = false;
        await rig.PassAsync(6);

        rig.Service.Refusals.ShouldContain("ExpiredIteratorException");
        rig.Read.ShouldBe(["a", "b"]);
    }

    [Fact]
    public async Task Read_EmptyAnswersWhileBehind_GoesOnAsFastAsIsAllowed()
    {
        using var rig = new ReaderRig();
        rig.Put("a");
        rig.Shards[0].EmptyAnswers = 50;

        rig.Begin(Checkpoint.TrimHorizon);
        await rig.PassAsync(10);

        rig.Read.ShouldBe(["a"]);
        rig.Service.Refusals.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(4, 1_000)]
    [InlineData(4, 100_000)]
    [InlineData(24, 1_000)]
    public async Task Read_CatchingUp_UsesTheShardsThroughputAndIsNotThrottled(int shards, int size)
    {
        using var rig = new ReaderRig(shards);
        var data = new byte[size];
        for (var bytes = 0; bytes < 40 << 20; bytes += size)
            rig.Service.Put(rig.Shards[0], data);

        rig.Begin(Checkpoint.TrimHorizon);
        await rig.PassAsync(2);
        rig.Service.Refusals.Clear();
        var before = rig.Bytes;
        await rig.PassAsync(15);

        ((rig.Bytes - before) / 15.0 / (1 << 20)).ShouldBeGreaterThan(1.9);
        rig.Service.Refusals.ShouldBeEmpty();
    }
}
