using Divvy.Core.Streams;
using Divvy.Kinesis.Leases;
using Divvy.Streams.Core;
using Divvy.Streams.Kinesis;
using Divvy.Streams.Leases;
using Divvy.TestKit;
using Microsoft.Extensions.Logging.Abstractions;

namespace Divvy.Streams.Tests.Leases;

public sealed class StreamWatcherTests
{
    private static readonly StreamIdentity orders = new("orders", "7", 200);

    [Fact]
    public async Task Look_CreationTimeIsThrottled_FailsInsteadOfJudgingLeasesWithoutIt()
    {
        var source = new Source(new ThroughputExceededException("Rate exceeded", "LimitExceededException"));

        await Should.ThrowAsync<ThroughputExceededException>(LookAsync(source, LeaseKeys.Fresh([orders])));
    }

    [Fact]
    public async Task Look_CreationTimeIsDenied_GoesOnWithoutIt()
    {
        var source = new Source(new KinesisException("not authorized", "AccessDeniedException"));

        (await LookAsync(source, LeaseKeys.Fresh([orders]))).Epoch.ShouldBeNull();
    }

    [Fact]
    public async Task Look_PlainKeyOfAnotherStream_NamesThatStream()
    {
        var taken = new StreamLease("s") { Source = "returns" };

        var failure = await Should.ThrowAsync<LeaseStoreException>(LookAsync(new Source(), LeaseKeys.Fresh([orders]), taken));

        failure.Message.ShouldContain("for stream returns");
    }

    [Fact]
    public async Task Look_OnlyLeasesOfAnEarlierStreamUnderOtherKeys_IsRefusedAsAsked()
    {
        var former = new StreamLease("7:orders:100:s");

        var failure = await Should.ThrowAsync<LeaseStoreException>(LookAsync(new Source(), new LeaseKeys([orders], null), former));

        failure.Message.ShouldContain("deleted and re-created");
    }

    [Fact]
    public async Task Look_StreamThatIsFoundLater_BeginsAtTheWorkersStart()
    {
        var time = new ManualTimeProvider();
        var late = new StreamIdentity("returns", "7", orders.CreationEpoch);
        var keys = new LeaseKeys([orders, late], null);
        var watcher = new StreamWatcher(new Source(), RecreatedStreamAction.Refuse, "billing", TimeSpan.Zero, time, NullLogger.Instance);
        var first = await watcher.LookAsync(orders, keys, _ => Task.FromResult<IReadOnlyList<StreamLease>>([]), default);
        time.Advance(TimeSpan.FromSeconds(30));

        var second = await watcher.LookAsync(late, keys, _ => Task.FromResult<IReadOnlyList<StreamLease>>([]), default);

        var lease = new StreamLease("s0") { Checkpoint = Checkpoint.Latest };
        second.WithTime(lease).LatestMs.ShouldBe(first.AtMs);
    }

    private static Task<StreamLook> LookAsync(Source source, LeaseKeys keys, params StreamLease[] leases) =>
        new StreamWatcher(source, RecreatedStreamAction.Refuse, "billing", TimeSpan.Zero, TimeProvider.System, NullLogger.Instance)
            .LookAsync(orders, keys, _ => Task.FromResult<IReadOnlyList<StreamLease>>(leases), default);

    private sealed class Source(KinesisException? failure = null) : IShardSource
    {
        public ValueTask<IReadOnlyList<StreamShard>> ListShardsAsync(string stream, CancellationToken cancellationToken) =>
            new([new StreamShard("s", [], HashKeyRange.All, false)]);

        public ValueTask<DateTimeOffset?> GetCreationTimeAsync(string stream, CancellationToken cancellationToken) =>
            failure is null ? new(DateTimeOffset.FromUnixTimeSeconds(orders.CreationEpoch)) : throw failure;
    }
}
