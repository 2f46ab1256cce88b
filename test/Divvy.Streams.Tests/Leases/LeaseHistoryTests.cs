using Divvy.Core.Streams;
using Divvy.Kinesis.Leases;

namespace Divvy.Streams.Tests.Leases;

public sealed class LeaseHistoryTests
{
    private const long Epoch = 200;

    private static readonly StreamShard[] one = [new("s0", [], HashKeyRange.All, false)];
    private static readonly StreamShard[] split = [new("s0", [], HashKeyRange.All, true), new("s1", ["s0"], HashKeyRange.All, false)];
    private static readonly StreamLease read = new("s0") { Checkpoint = new("41"), Counter = 7, StreamEpoch = Epoch };
    private static readonly LeaseHistory seen = LeaseHistory.Empty.After(Look(one, read));

    [Fact]
    public void After_ALeaseIsGone_KeepsItAsLostUntilItIsCreatedAgain()
    {
        var lost = seen.After(Look(one));
        var stillLost = lost.After(Look([])).After(Look(one));
        var created = stillLost.After(Look(one, read with { Counter = 0 }));

        lost.Lost.Single().Checkpoint.ShouldBe(read.Checkpoint);
        stillLost.Lost.Single().Checkpoint.ShouldBe(read.Checkpoint);
        (created.Lost.Count, created.Older).ShouldBe((0, 0));
    }

    [Fact]
    public void After_TheLeaseOfAClosedShardIsGone_IsLostUnlessItsChildHasBegun()
    {
        var child = new StreamLease("s1") { Parents = ["s0"], Checkpoint = new("50"), StreamEpoch = Epoch };

        seen.After(Look(split)).Lost.Count.ShouldBe(1);
        seen.After(Look(split, child)).Lost.ShouldBeEmpty();
    }

    [Fact]
    public void After_TheStreamWasCreatedAgain_ForgetsItsLeases()
    {
        seen.After(Look(one) with { Epoch = Epoch + 1 }).Lost.ShouldBeEmpty();
        seen.After(Look(one, new StreamLease("s0") { StreamEpoch = Epoch + 1 }) with { Epoch = Epoch + 1 }).Older.ShouldBe(0);
    }

    [Theory, InlineData(6, 1), InlineData(7, 0), InlineData(8, 0)]
    public void After_ALeaseWithALowerCounter_IsOlderOnce(long counter, int older)
    {
        var look = Look(one, read with { Counter = counter, Checkpoint = new("5") });

        seen.After(look).Older.ShouldBe(older);
        seen.After(look).After(look).Older.ShouldBe(0);
    }

    [Fact]
    public void Complete_AtATimestamp_RecordsTheTimeThatOtherLeasesHave()
    {
        var missing = new StreamLease("s0") { Checkpoint = Checkpoint.AtTimestamp };
        var first = Look(one) with { InitialMs = 5000 };
        var later = Look(one, missing with { Key = "s1", LatestMs = 5000 }) with { InitialMs = 9000 };

        first.Complete(missing, Checkpoint.AtTimestamp).LatestMs.ShouldBe(5000);
        later.Complete(missing, Checkpoint.AtTimestamp).LatestMs.ShouldBe(5000);
    }

    [Fact]
    public void Beginning_AtLatest_OfAStreamThatIsNewerThanTheWorker_IsItsOldestRecord()
    {
        (Look(split) with { AtMs = (Epoch - 1) * 1000 }).Beginning(Checkpoint.Latest).ShouldBe(Checkpoint.TrimHorizon);
        (Look(split) with { AtMs = (Epoch + 1) * 1000 }).Beginning(Checkpoint.Latest).ShouldBe(Checkpoint.Latest);
    }

    [Fact]
    public void Complete_ALostLease_ContinuesOnlyInPlaceOfTheNewestRecord()
    {
        var look = Look(one) with { Lost = [read] };
        var missing = new StreamLease("s0") { Checkpoint = look.Beginning(Checkpoint.Latest) };

        look.Complete(missing, Checkpoint.Latest).Checkpoint.ShouldBe(read.Checkpoint);
        look.Complete(missing, Checkpoint.TrimHorizon).Checkpoint.ShouldBe(Checkpoint.TrimHorizon);
        look.Complete(missing with { Key = "s1" }, Checkpoint.Latest).Checkpoint.ShouldBe(Checkpoint.TrimHorizon);
    }

    private static StreamLook Look(StreamShard[] shards, params StreamLease[] leases) => new(shards, leases, Epoch, []);
}
