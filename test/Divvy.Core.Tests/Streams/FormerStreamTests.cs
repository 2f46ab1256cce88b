using Divvy.Core.Streams;

namespace Divvy.Core.Tests.Streams;

public sealed class FormerStreamTests
{
    private const long Epoch = 2000;

    private static readonly StreamShard[] one = [Shard("s0")];

    [Fact]
    public void Find_LeasesOfAnEarlierCreation_AreAllFoundForCertain()
    {
        StreamLease[] leases = [Lease("s0", "SHARD_END", 1000), Lease("s1", "SHARD_END", 1000), Lease("s2", "9", 1000)];
        var former = FormerStream.Find(one, leases, Epoch);
        Keys(former).ShouldBe(["s0", "s1", "s2"], ignoreOrder: true);
        former.IsCertain.ShouldBeTrue();
    }

    [Theory]
    [InlineData(Epoch)]
    [InlineData(3000L)]
    public void Find_LeasesOfThisOrALaterCreation_AreLeftAloneWhateverTheListingSays(long written) =>
        Keys(FormerStream.Find(one, [Lease("s0", "SHARD_END", written)], Epoch)).ShouldBeEmpty();

    [Fact]
    public void Find_OpenShardWithAFinishedLease_GivesTheStreamAwayWithoutItsTime()
    {
        var former = FormerStream.Find(one, [Lease("s0", "SHARD_END")], null);
        Keys(former).ShouldBe(["s0"]);
        former.IsCertain.ShouldBeFalse();
    }

    [Fact]
    public void Find_LeaseWhoseParentTakesRecords_GivesTheStreamAway() =>
        Keys(FormerStream.Find(one, [Lease("s1", "17") with { Parents = ["s0"] }], Epoch)).ShouldBe(["s1"]);

    [Fact]
    public void Find_LeaseWithOtherHashKeys_GivesTheStreamAway() =>
        Keys(FormerStream.Find(one, [Lease("s0", "TRIM_HORIZON") with { HashKeys = new HashKeyRange(0, 7) }], Epoch))
            .ShouldBe(["s0"]);

    [Theory]
    [InlineData("99", 1)]
    [InlineData("100", 0)]
    [InlineData("1000", 0)]
    public void Find_CheckpointBelowTheShardsFirstRecord_GivesTheStreamAway(string checkpoint, int former) =>
        FormerStream.Find([Shard("s0") with { FirstSequenceNumber = "100" }], [Lease("s0", checkpoint)], Epoch)
            .Leases.Count.ShouldBe(former);

    [Fact]
    public void Find_SplitAgainMeanwhile_DoubtfulLeasesComeFirstAndThoseInUseStay()
    {
        StreamShard[] shards =
        [
            Shard("s0") with { IsClosed = true }, Shard("s1", "s0"),
            Shard("s2", "s0") with { FirstSequenceNumber = "100" },
        ];
        StreamLease[] leases = [Lease("s1", "SHARD_END"), Lease("s0", "SHARD_END"), Lease("s2", "150")];
        Keys(FormerStream.Find(shards, leases, Epoch)).ShouldBe(["s0", "s1"]);
    }

    [Fact]
    public void Find_ReshardedStream_IsNoFormerOne()
    {
        StreamShard[] shards = [Shard("s0") with { IsClosed = true }, Shard("s1", "s0"), Shard("s2", "s0")];
        StreamLease[] leases = [Lease("s0", "SHARD_END"), Lease("s1", "TRIM_HORIZON"), Lease("s2", "17")];
        Keys(FormerStream.Find(shards, leases, Epoch)).ShouldBeEmpty();
    }

    [Fact]
    public void Find_StreamThatIsBeingMade_SaysNothing() =>
        Keys(FormerStream.Find([], [Lease("s0", "SHARD_END", 1000)], Epoch)).ShouldBeEmpty();

    [Theory]
    [InlineData("LATEST", "TRIM_HORIZON")]
    [InlineData("TRIM_HORIZON", "TRIM_HORIZON")]
    [InlineData("AT_TIMESTAMP", "AT_TIMESTAMP")]
    public void BeginningOfNext_AnyStart_LeavesOutNothingOfTheNewStream(string initial, string beginning) =>
        FormerStream.BeginningOfNext(new Checkpoint(initial)).SequenceNumber.ShouldBe(beginning);

    [Theory]
    [InlineData("17", "a", "a")]
    [InlineData("17", null, "b")]
    [InlineData("SHARD_END", null, null)]
    public void Replace_SomebodyStillReads_StaysItsOwner(string checkpoint, string? yielding, string? owner)
    {
        var former = Lease("s0", checkpoint, 1000) with { Owner = "b", YieldingOwner = yielding, Counter = 7 };
        var next = FormerStream.Replace(former, Lease("s0", "TRIM_HORIZON", Epoch));
        (next.Owner, next.YieldingOwner, next.Counter, next.StreamEpoch).ShouldBe((owner, null, 9, Epoch));
    }

    [Fact]
    public void Replace_ALeaseThatWasEndedUnderItsHolder_KeepsThatOwner()
    {
        var ended = FormerStream.End(Lease("s0", "17", 1000) with { Owner = "a" });

        ended.IsFinished.ShouldBeTrue();
        FormerStream.Replace(ended, Lease("s0", "TRIM_HORIZON", Epoch)).Owner.ShouldBe("a");
    }

    private static StreamShard Shard(string id, params string[] parents) => new(id, [.. parents], HashKeyRange.All, false);

    private static StreamLease Lease(string key, string checkpoint, long? epoch = null) =>
        new(key) { Checkpoint = new Checkpoint(checkpoint), StreamEpoch = epoch };

    private static string[] Keys(FormerStream former) => [.. former.Leases.Select(static lease => lease.Key)];
}
