using Divvy.Streams.Consuming;
using Divvy.Streams.Leases;
using Divvy.Streams.Tests.Consuming.Fakes;
using Divvy.TestKit.Kinesis;
using Divvy.TestKit.Kinesis.Faithful;

namespace Divvy.Streams.Tests.Consuming;

/// <summary>Records that nobody would read although every lease has an owner: on the emulators, with both lease
/// stores.</summary>
public abstract class UnreadRecordsTests(EmulatorFixture emulators)
{
    [EmulatorTheory, Trait("Category", "Slow")]
    [InlineData(LeaseStoreKind.Table, false), InlineData(LeaseStoreKind.Distributor, false)]
    [InlineData(LeaseStoreKind.Table, true), InlineData(LeaseStoreKind.Distributor, true)]
    public async Task Latest_FirstRecordArrivesBetweenTwoHolders_IsRead(LeaseStoreKind store, bool crashes)
    {
        await using var application = await StreamApplication.CreateAsync(emulators, store);
        application.InitialPosition = StreamStart.Latest;
        var first = await application.JoinAsync("w1");
        await application.Log.WaitForAsync($"w1 begins {FakeKinesisClient.Id(0)}");
        await (crashes ? first.DisposeAsync().AsTask() : first.StopAsync(default));
        await application.PutAsync("between");

        await application.JoinAsync(crashes ? "w1" : "w2");

        await application.PutUntilDeliveredAsync("later");
        application.Log.Events.ShouldContain("record between");
    }

    [EmulatorTheory, InlineData(LeaseStoreKind.Table), InlineData(LeaseStoreKind.Distributor)]
    [Trait("Category", "Slow")]
    public async Task Latest_SplitBeforeTheFirstCheckpoint_ReadsTheChildrenFromTheirBeginning(LeaseStoreKind store)
    {
        await using var application = await StreamApplication.CreateAsync(emulators, store);
        application.InitialPosition = StreamStart.Latest;
        application.Hold();
        await application.JoinAsync("w1");
        await application.PutUntilDeliveredAsync("first");
        await application.SplitAsync(FakeKinesisClient.Id(0));
        await application.PutAsync("low");
        await application.PutAsync("high", 0.9);

        await application.JoinAsync("w2");
        application.GoOn();

        await application.Log.WaitForAsync("record low");
        await application.Log.WaitForAsync("record high");
    }

    [EmulatorTheory, InlineData(LeaseStoreKind.Table), InlineData(LeaseStoreKind.Distributor)]
    [Trait("Category", "Slow")]
    public async Task Latest_MergedBeforeTheFirstCheckpoint_ReadsTheChildFromItsBeginning(LeaseStoreKind store)
    {
        await using var application = await StreamApplication.CreateAsync(emulators, store, shards: 2);
        application.InitialPosition = StreamStart.Latest;
        application.Hold();
        await application.JoinAsync("w1");
        await application.PutUntilDeliveredAsync("first");
        await application.PutUntilDeliveredAsync("second", 0.9);
        await application.MergeAsync(FakeKinesisClient.Id(0), FakeKinesisClient.Id(1));
        await application.PutAsync("merged");

        await application.JoinAsync("w2");
        application.GoOn();

        await application.Log.WaitForAsync("record merged");
    }

    /// <summary>The stream had been split: the one open shard of the new stream has a lease that says it is finished.
    /// </summary>
    [EmulatorTheory, InlineData(LeaseStoreKind.Table), InlineData(LeaseStoreKind.Distributor)]
    [Trait("Category", "Slow")]
    public async Task Start_StreamWasMadeAgain_ReadsTheNewOne(LeaseStoreKind store)
    {
        await using var application = await StreamApplication.CreateAsync(emulators, store);
        await ReadAndMakeAgainAsync(application);
        await application.PutAsync("new");

        await application.JoinAsync("w2");
        await application.Log.WaitForAsync("record new");
        await application.SplitAsync(FakeKinesisClient.Id(0));
        await application.PutAsync("newer", 0.9);
        await application.Log.WaitForAsync("record newer");
    }

    [EmulatorTheory, InlineData(LeaseStoreKind.Table), InlineData(LeaseStoreKind.Distributor)]
    [Trait("Category", "Slow")]
    public async Task Start_StreamWasMadeAgainAndThatIsRefused_SaysSo(LeaseStoreKind store)
    {
        await using var application = await StreamApplication.CreateAsync(emulators, store);
        application.RecreatedStream = RecreatedStreamAction.Refuse;
        await ReadAndMakeAgainAsync(application);

        var failure = await Should.ThrowAsync<LeaseStoreException>(() => application.JoinAsync("w2"));

        failure.Message.ShouldContain($"stream {application.Stream} was deleted and re-created");
        failure.Message.ShouldContain(nameof(StreamConsumerOptions.RecreatedStream));
    }

    [EmulatorTheory, InlineData(LeaseStoreKind.Table), InlineData(LeaseStoreKind.Distributor)]
    [Trait("Category", "Slow")]
    public async Task Run_StreamIsMadeAgainUnderAWorker_ReadsTheNewOne(LeaseStoreKind store)
    {
        await using var application = await StreamApplication.CreateAsync(emulators, store);
        await application.JoinAsync("w1");
        await application.PutUntilDeliveredAsync("old");

        await application.MakeStreamAgainAsync(2);
        await application.PutAsync("new", 0.9);

        await application.Log.WaitForAsync("record new");
    }

    private static async Task ReadAndMakeAgainAsync(StreamApplication application)
    {
        var worker = await application.JoinAsync("w1");
        await application.SplitAsync(FakeKinesisClient.Id(0));
        await application.PutAsync("old", 0.9);
        await application.Log.WaitForAsync("record old");
        await worker.StopAsync(default);
        await application.MakeStreamAgainAsync(1);
    }

    [Collection(EmulatorCollection.Name)]
    public sealed class OnKinesalite(EmulatorFixture services) : UnreadRecordsTests(services);

    [Collection(FaithfulCollection.Name)]
    public sealed class OnTheFaithfulFake(FaithfulFixture services) : UnreadRecordsTests(services);
}
