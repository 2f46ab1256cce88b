using Divvy.Core.Streams;
using Divvy.Streams.Consuming;
using Divvy.Streams.Tests.Consuming.Fakes;
using Divvy.Streams.Tests.Kinesis;
using Divvy.TestKit.Kinesis;
using Divvy.TestKit.Kinesis.Faithful;

namespace Divvy.Streams.Tests.Consuming;

/// <summary>An application's streams change, and each continues where it was.</summary>
[Collection(FaithfulCollection.Name)]
public sealed class ChangedStreamsTests(FaithfulFixture services)
{
    [EmulatorTheory]
    [InlineData(LeaseStoreKind.Table, default(LeaseKeyFormat), default(LeaseKeyFormat))]
    [InlineData(LeaseStoreKind.Distributor, default(LeaseKeyFormat), default(LeaseKeyFormat))]
    [InlineData(LeaseStoreKind.Table, LeaseKeyFormat.MultiStream, LeaseKeyFormat.SingleStream)] // Keys move there and back.
    [Trait("Category", "Slow")]
    public async Task Start_StreamAddedAndRemoved_RepeatsNothing(LeaseStoreKind store, LeaseKeyFormat ofTwo, LeaseKeyFormat ofOne)
    {
        await using var application = await StreamApplication.CreateAsync(services, store);
        await ReadAsync("a");
        var second = await application.Kinesis.NewStreamAsync();
        await application.Kinesis.PutRecordAsync(second, StreamFixtures.Entry("key", "x"), default);

        (application.Streams, application.LeaseKeyFormat) = ([second, application.Stream], ofTwo);
        await ReadAsync("b", "x");
        (application.Streams, application.LeaseKeyFormat) = (null, ofOne);
        await ReadAsync("c");

        application.Log.Events.Where(entry => entry.StartsWith("record", StringComparison.Ordinal))
            .ShouldBe(["record a", "record b", "record c", "record x"], ignoreOrder: true);

        async Task ReadAsync(params string[] texts)
        {
            await application.PutAsync(texts[0]);
            var worker = await application.JoinAsync($"worker-{texts[0]}");
            foreach (var text in texts)
                await application.Log.WaitForAsync($"record {text}");
            await worker.StopAsync(default);
        }
    }

    [EmulatorTheory]
    [InlineData(LeaseStoreKind.Table)]
    [InlineData(LeaseStoreKind.Distributor)]
    [Trait("Category", "Slow")]
    public async Task Start_StreamReplacedAndRolledBack_EachContinuesAtItsCheckpoint(LeaseStoreKind store)
    {
        await using var application = await StreamApplication.CreateAsync(services, store);
        var newer = await application.Kinesis.NewStreamAsync();

        await ReadAsync(application.Stream, "a");
        await ReadAsync(newer, "x");
        await ReadAsync(application.Stream, "b");
        await ReadAsync(newer, "y");

        application.Log.Events.Where(entry => entry.StartsWith("record", StringComparison.Ordinal))
            .ShouldBe(["record a", "record x", "record b", "record y"]);

        async Task ReadAsync(string stream, string text)
        {
            await application.Kinesis.PutRecordAsync(stream, StreamFixtures.Entry("key", text), default);
            application.Streams = [stream];
            var worker = await application.JoinAsync($"worker-{text}");
            await application.Log.WaitForAsync($"record {text}");
            await worker.StopAsync(default);
        }
    }
}
