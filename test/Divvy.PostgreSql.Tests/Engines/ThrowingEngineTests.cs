using Divvy.Client.Storage;
using Divvy.Testing;
using Divvy.TestKit;

namespace Divvy.PostgreSql.Tests.Engines;

/// <summary>An engine of the application throws something that its contract does not allow.</summary>
public sealed class ThrowingEngineTests
{
    [Fact]
    public async Task Read_FailsAsUnavailable_AndAnActivationIsRetried()
    {
        using var log = new CollectedLog();
        await using var shard = await TestShard.CreateAsync();
        var client = new EngineClient(new InMemoryEngine(), TimeSpan.FromSeconds(10), new ManualTimeProvider(), log);
        var attempts = 0;

        var failure = await Should.ThrowAsync<ShardStoreException>(client.ReadAsync(_ => throw new FormatException("broken"), default).AsTask());
        await client.AwaitAsync(shard.Context, () => ++attempts == 1 ? throw new FormatException() : ValueTask.FromResult(0), default);

        failure.Failure.ShouldBe(ShardStoreFailure.Unavailable);
        attempts.ShouldBe(2);
        log.Text.ShouldContain("broken");
    }
}
