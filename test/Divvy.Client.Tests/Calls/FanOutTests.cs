using Divvy.Client.Calls;
using Divvy.Client.Tests.Routing;
using Divvy.Client.Tests.Servers;
using Divvy.Core.Identity;
using Divvy.Core.Keys;
using Divvy.Rpc.Sharding;
using Divvy.TestKit;

namespace Divvy.Client.Tests.Calls;

/// <summary>The test plays the server and the shards.</summary>
public sealed class FanOutTests : IAsyncLifetime
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(10);

    private readonly ManualTimeProvider time = new();
    private readonly RouterFixture fixture;
    private FakeRoutingStream stream = null!;

    public FanOutTests() => fixture = new RouterFixture(time: time);

    public async Task InitializeAsync()
    {
        fixture.Router.Start();
        stream = await fixture.Server.NextRoutingAsync();
    }

    public async Task DisposeAsync() => await fixture.DisposeAsync();

    [Fact]
    public async Task Run_OneShardFails_ReturnsTheOthersAndKeepsTheLimit()
    {
        var (released, started) = (new TaskCompletionSource(), 0);
        await PublishAsync(10, [.. Enumerable.Range(0, 5).Select(i => Part($"s{i}", i, 5, 10))]);

        var running = RunAsync(async shard =>
        {
            Interlocked.Increment(ref started);
            await released.Task;
            return shard == "s3" ? throw new ShardCallException(ShardCallFailure.HandlerFailed, "broken", true) : shard;
        });
        started.ShouldBe(2);
        released.SetResult();

        var results = await running;
        Describe(results).ShouldBe("s0 s1 s2 HandlerFailed s4");
        Should.Throw<ShardCallException>(() => results[3].Reply);
    }

    [Fact]
    public async Task Run_TableIsIncomplete_WaitsForTheRestOrFails()
    {
        var late = RunAsync(Task.FromResult);
        time.Advance(Deadline);
        (await Should.ThrowAsync<ShardCallException>(late)).Failure.ShouldBe(ShardCallFailure.DeadlineExceeded);

        await PublishAsync(10, Part("a", 0, 2, 10));
        var running = RunAsync(Task.FromResult);
        await PublishAsync(11, Part("a", 0, 2, 10), Part("b", 1, 2, 11));

        Describe(await running).ShouldBe("a b");
    }

    [Theory]
    [InlineData(true, false, "a b0 b1")]
    [InlineData(false, true, "ab")]
    [InlineData(false, false, "a NoSuchShard")]
    public async Task Run_ShardIsSplitOrMerged_CoversEachKeyOnce(bool isSplit, bool isIdempotent, string expected)
    {
        await PublishAsync(10, Part("a", 0, 2, 10), Part("b", 1, 2, 10));
        Route[] after = isSplit ? [Part("a", 0, 2, 10), Part("b0", 2, 4, 11), Part("b1", 3, 4, 11)] : [Part("ab", 0, 1, 11)];

        var results = await RunAsync(
            async shard =>
            {
                if (shard != "b")
                    return shard;
                await PublishAsync(11, after);
                throw new ShardCallException(ShardCallFailure.NoSuchShard, "gone", mayHaveRun: false);
            },
            isIdempotent);

        Describe(results).ShouldBe(expected);
    }

    [Fact]
    public async Task CallAllAsync_ListedShardIsFinishedMeanwhile_ReportsItAtOnce()
    {
        await stream.SendSnapshotAsync(10, ShardingLayout.Listed, Servers.Wire.Route("day-1", 10, null));
        await fixture.Router.WaitForTableAsync();
        using var caller = new ShardCaller(fixture.Router);

        var running = caller.CallAllAsync<Work, string>(new("x"));
        await stream.SendSnapshotAsync(11, ShardingLayout.Listed);

        Describe(await Eventually.Within(running, "the results")).ShouldBe("NoSuchShard");
        (await caller.CallAllAsync<Work, string>(new("x"))).ShouldBeEmpty();
    }

    private static string Describe(IEnumerable<ShardResult<string>> results) =>
        string.Join(' ', results.Select(result => result.IsSuccess ? result.Reply : result.Failure.Failure.ToString()));

    private static Route Part(string shard, int index, int count, long revision) =>
        new(Servers.Wire.Route(shard, revision, "http://owner"))
        {
            RangeStart = HashRange.Equal(index, count).Start,
            RangeEnd = HashRange.Equal(index, count).End,
        };

    private async Task PublishAsync(long revision, params Route[] routes)
    {
        await stream.SendSnapshotAsync(revision, routes);
        await Eventually.Until(() => fixture.Router.Table.Revision == new Revision(revision), "the table");
    }

    private Task<IReadOnlyList<ShardResult<string>>> RunAsync(Func<string, Task<string>> call, bool isIdempotent = false) =>
        new FanOut<string>(fixture.Router, shard => new(call(shard.Value)), Deadline, maxConcurrency: 2)
        {
            Name = "count",
            IsIdempotent = isIdempotent,
        }.RunAsync(CancellationToken.None);
}
