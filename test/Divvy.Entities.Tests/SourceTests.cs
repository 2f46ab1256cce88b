using Divvy.Client.Storage;
using Divvy.Entities.Tests.Fixtures;
using Divvy.StorageFormats;
using Divvy.TestKit;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Divvy.Entities.Tests;

/// <summary>A log is read into entities, with checkpoints in their store.</summary>
public sealed class SourceTests : IAsyncLifetime
{
    private static readonly string CheckpointKey = SourceCheckpoint.KeyOf(MemoryLog.Name, "0");

    private MemoryLog log = new();
    private World? started;

    private World World => started!;

    private SourcePartition Partition => World.ClientFor(CheckpointKey).GetPartition(MemoryLog.Name, "0");

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => started?.DisposeAsync().AsTask() ?? Task.CompletedTask;

    [Theory]
    [InlineData(ValueLoading.Resident)]
    [InlineData(ValueLoading.OnDemand)]
    public async Task Records_WhoseReaderCrashesInABatch_TakeEffectOnceAndInOrder(ValueLoading loading)
    {
        started = await World.StartAsync(2, loading: loading, more: log.AddTo);
        var key = World.KeyAwayFrom(CheckpointKey);
        var held = World.Script.Hold("b");
        log.Add($"{key}:a", $"{key}:b", ":left out", $"{key}:c");
        await World.EnteredAsync("b");
        (await Partition.GetStatusAsync()).Offset!.Value.ShouldBeLessThan(2);

        await World.Cluster.OwnerOf(CheckpointKey).CrashAsync();
        held.SetResult();
        log.Add($"{key}:d");
        log.AddMarker();

        await Partition.ReachesAsync(6);
        (await World[key].ItemsAsync()).ShouldBe(["a", "b", "c", "d"]);
    }

    [Fact]
    public async Task Rewind_IsIgnoredByEntities_ButAReplayIsNot()
    {
        await ReadAsync("k:a", "k:b");
        var taken = log.Taken;

        await Partition.RewindAsync(0);
        await Eventually.Until(() => log.Taken > taken, "the second read");
        await Partition.ReachesAsync(2);
        (await World["k"].ItemsAsync()).ShouldBe(["a", "b"]);

        await Partition.ReplayAsync(1);
        await Partition.ReachesAsync(2);
        (await World["k"].ItemsAsync()).ShouldBe(["a", "b", "b"]);
    }

    [Fact]
    public async Task Changes_ThatWouldLoseOrDoubleRecordsByMistake_AreRejected()
    {
        await ReadAsync("k:a", "k:b");
        World.Clock.Advance(TimeSpan.FromDays(6));
        log.Add("k:c");
        await Partition.ReachesAsync(3);

        (await Should.ThrowAsync<EntityException>(Partition.RewindAsync(1))).Reason.ShouldContain("before offset 2 as repeats");
        (await Should.ThrowAsync<EntityException>(Partition.RewindAsync(4))).Reason.ShouldContain("skip them");
        (await Should.ThrowAsync<EntityException>(Partition.SkipToAsync(2))).Reason.ShouldContain("already at offset 3");
        (await Should.ThrowAsync<EntityException>(World.ClientFor("k").GetPartition("log", "7").ReplayAsync())).Reason.ShouldContain("never been read");
        (await Should.ThrowAsync<EntityException>(World.ClientFor("k").GetPartition("lag", "0").GetStatusAsync())).Reason.ShouldContain("no source");
        await Partition.RewindAsync(2);
    }

    [Theory]
    [InlineData(0, "", "x")] // Shorter than the checkpoint.
    [InlineData(0, "", "x y z w")]
    [InlineData(2, "", "x y")]
    [InlineData(0, "another", "x y z w")]
    public async Task Log_ThatWasTruncatedOrRecreated_StopsUntilItIsReplayed(int kept, string identity, string others)
    {
        log.Identity = identity is "" ? "" : "first";
        await ReadAsync("k:a", "k:b", "k:c");

        log.Identity = identity;
        log.TruncateAt(kept, [.. others.Split(' ').Select(item => $"k:{item}")]);

        await Partition.StopsAsync(SourceProblem.Replaced, identity is "" ? "at offset 2" : "created again");
        await World.Log.WaitForAsync("Stopped reading partition 0 of log.");
        (await World["k"].ItemsAsync()).ShouldBe(["a", "b", "c"]);
        await Partition.ReplayAsync(kept > 0 ? kept : null);
        await Partition.ReachesAsync(kept + others.Split(' ').Length);
        (await World["k"].ItemsAsync()).ShouldBe(["a", "b", "c", .. others.Split(' ')]);
    }

    [Fact]
    public async Task Log_ThatWasEmptied_Stops()
    {
        await ReadAsync("k:a", "k:b");

        log.TruncateAt(0);

        await Partition.StopsAsync(SourceProblem.Replaced, "at offset 1");
    }

    [Fact]
    public async Task Log_ThatLosesRecordsOfABatchBeforeItsCheckpoint_Stops()
    {
        await ReadAsync("k:a");
        var key = World.KeyAwayFrom(CheckpointKey);
        var held = World.Script.Hold("b");
        log.Add($"{key}:b");
        await World.EnteredAsync("b");

        log.TruncateAt(1, $"{key}:other");
        await World.Cluster.OwnerOf(CheckpointKey).CrashAsync();
        held.SetResult();

        await Partition.StopsAsync(SourceProblem.Replaced, "at offset 1");
    }

    [Fact]
    public async Task Records_ThatRetentionRemovesBeforeTheyAreRead_StopItUntilTheyAreSkipped()
    {
        await ReadAsync("k:a");
        var held = World.Script.Hold("b");
        log.Add("k:b");
        await World.EnteredAsync("b");
        // The buffer takes no more after the large one.
        log.Add(":left out", $"big:{new string('x', 40_000)}", "k:lost", "k:c");
        await Eventually.Until(() => log.Taken == 3, "the record that fills the buffer");

        log.ExpireBefore(5);
        held.SetResult();

        await Partition.StopsAsync(SourceProblem.Expired, "skip to offset 5");
        await Partition.SkipToAsync(5);
        await Partition.ReachesAsync(6);
        (await World["k"].ItemsAsync()).ShouldBe(["a", "b", "c"]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Record_ThatIsGoneFromTheMiddle_IsATruncationUnlessTheLogIsCompacted(bool isCompacted)
    {
        log = new() { IsCompacted = isCompacted };
        await ReadAsync("k:a", "k:b");

        log.Compact(1);
        log.TruncateAt(2, "k:c");

        await (isCompacted ? Partition.ReachesAsync(3) : Partition.StopsAsync(SourceProblem.Replaced, "at offset 1"));
    }

    [Fact]
    public async Task Record_ThatCannotBeMadeAMessage_StopsItAfterThoseBefore()
    {
        await ReadAsync("k:a");

        log.Add("k:b", "unreadable", "k:c");

        await Partition.StopsAsync(SourceProblem.Unreadable, "skip to offset 3");
        (await World["k"].ItemsAsync()).ShouldBe(["a", "b"]);
        await Partition.SkipToAsync(3);
        await Partition.ReachesAsync(4);
        (await World["k"].ItemsAsync()).ShouldBe(["a", "b", "c"]);
    }

    [Fact]
    public async Task Outage_IsReportedAndWaitedOut()
    {
        await ReadAsync("k:a");

        log.IsDown = true;
        log.Add("k:b");
        await Partition.StopsAsync(SourceProblem.Unavailable, "The log is down.");
        log.IsDown = false;

        await Partition.ReachesAsync(2);
        (await World["k"].ItemsAsync()).ShouldBe(["a", "b"]);
    }

    [Fact]
    public async Task Log_ThatUnderstatesItsEndAndRejectsReads_IsUnavailableAndNotReplaced()
    {
        log = new() { EndShortfall = 1 };
        await ReadAsync("k:a", "k:b");

        log.RejectsReads = true;
        log.TruncateAt(2);

        await Partition.StopsAsync(SourceProblem.Unavailable, "It has no leader.");
        log.RejectsReads = false;
        await Partition.ReachesAsync(2);
    }

    [Fact]
    public async Task Read_ThatHangsBehindTheEnd_IsStartedAgain()
    {
        await ReadAsync("k:a");
        await Eventually.Until(() => log.HasIdleRead, "the wait for records");

        log.AddUnnoticed("k:b");

        await Partition.ReachesAsync(2);
    }

    [Fact]
    public async Task Batch_ThatWaits_IsReportedWithItsCause_AndIsNotRepeatedOnceEntitiesMayHaveForgottenIt()
    {
        await ReadAsync("k:a");
        World.Script.Fail("bad");
        log.Add("k:bad");
        await World.Clock.WaitForTimerAsync(TimeSpan.FromSeconds(1));

        World.Clock.Advance(TimeSpan.FromDays(7));
        await Partition.StopsAsync(SourceProblem.Blocked, "Probe/k: System.FormatException: bad fails.");
        await World.Cluster.OwnerOf(CheckpointKey).CrashAsync();

        await Partition.StopsAsync(SourceProblem.Uncertain, "replay from offset 1");
    }

    [Fact]
    public async Task Source_WaitsWhileItsEntitiesAreBehind()
    {
        await ReadAsync("k:a");
        var held = World.Script.Hold("slow");
        log.Add("k:slow");
        await World.EnteredAsync("slow");

        log.Add([.. Enumerable.Range(0, 400).Select(number => $"key-{number % 50}:{number}")]);
        // Half of 64 KiB holds 80 records, and the last of them waits.
        await Eventually.Until(() => log.Taken >= 2 + 78, "a full buffer");
        (await World["other"].ItemsAsync()).ShouldBeEmpty();

        log.Taken.ShouldBeLessThanOrEqualTo(2 + 80);
        held.SetResult();
        await Partition.ReachesAsync(402);
    }

    [Fact]
    public async Task Batch_CountsRepeats_AndRejectsPositionsThatDoNotRise()
    {
        started = await World.StartAsync(1);
        var batch = World.ClientFor("k").CreateBatch<Probe>("own");
        batch.Add("k", new(9), probe => probe.Append("a"));
        batch.Add("k", new("010"), probe => probe.Append("b"));
        Should.Throw<ArgumentException>(() => batch.Add("k", new(10), probe => probe.Append("same")));
        Should.Throw<ArgumentException>(() => batch.Add("k", default, probe => probe.Append("none")));
        (await batch.DeliverAsync()).ShouldBe(0);

        batch.Add("k", new("10", 1), probe => probe.Append("c"));

        (await batch.DeliverAsync()).ShouldBe(2);
        (await World["k"].ItemsAsync()).ShouldBe(["a", "b", "c"]);
        Should.Throw<ArgumentException>(() => new RecordPosition("1e3"));
    }

    [Fact]
    public void Registration_NamesItsMistakes()
    {
        var services = new ServiceCollection();
        Action<string, long> add = (name, bytes) => services.AddSourceToEntities<Probe, string>(
            name, _ => log, text => text, (probe, text) => probe.Append(text), options => options.MaxBufferedBytes = bytes, "demo");

        Should.Throw<ArgumentException>(() => add("a/b", 1 << 20)).Message.ShouldContain("The name of a source");
        Should.Throw<OptionsValidationException>(() => add("log", 1)).Message.ShouldContain("MaxBufferedBytes");
    }

    private async Task ReadAsync(params string[] records)
    {
        log.Add(records);
        started = await World.StartAsync(2, more: log.AddTo);
        await Partition.ReachesAsync(records.Length);
    }
}
