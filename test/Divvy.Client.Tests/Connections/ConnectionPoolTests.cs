using Divvy.Client.Connections;
using Divvy.TestKit;

namespace Divvy.Client.Tests.Connections;

public sealed class ConnectionPoolTests
{
    [Fact]
    public async Task GetAsync_AfterAnAttemptHasRunOutOfMemory_TriesAgain()
    {
        var attempts = 0;
        var pool = new ConnectionPool<IPooledConnection>(
            (_, _, _) => throw new InsufficientMemoryException($"attempt {++attempts}"), () => null, TimeSpan.FromSeconds(1), new ManualTimeProvider());

        pool.GetAsync("peer").IsFaulted.ShouldBeTrue();

        (await Should.ThrowAsync<HttpRequestException>(pool.GetAsync("peer"))).Message.ShouldContain("attempt 2");
    }
}
