namespace Divvy.Node.Tests.Storage;

public sealed class ShardClockTests
{
    /// <summary>Two readings that overtake each other would look like a clock that was set back.</summary>
    [Fact]
    public async Task Reading_WaitsForWhoeverUsesTheValues()
    {
        await using var bench = new StoreBench();
        await bench.SwitchAsync(await bench.OwnAsync(1));
        var shards = bench.Node(new()).Shards;
        await bench.OwnAsync(shards, 2);
        var shard = shards.All.First();
        var readMs = 0L;
        var reader = new Thread(() => readMs = shard.NowMs);

        using (shard.View())
        {
            reader.Start();
            SpinWait.SpinUntil(() => !reader.IsAlive || reader.ThreadState.HasFlag(ThreadState.WaitSleepJoin));
            readMs.ShouldBe(0);
        }

        reader.Join();
        readMs.ShouldBe(bench.Time.GetUtcNow().ToUnixTimeMilliseconds());
    }
}
