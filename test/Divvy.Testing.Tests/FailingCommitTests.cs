using System.Net;
using Divvy.Client.Storage;
using Divvy.TestKit;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Testing.Tests;

public sealed class FailingCommitTests
{
    [Theory]
    [InlineData(false, "1")]
    [InlineData(true, "2")]
    public async Task Commit_WithoutMemory_HasAnUnknownOutcome_AndItsShardIsLoadedAgain(bool isStored, string count)
    {
        var log = new CollectedLog();
        var failure = new SecondCommitFails(isStored);
        await using var cluster = await TestCluster.StartAsync<Program>(1, options => options.ConfigureWebHost = web => web
            .ConfigureServices(services => services.AddSingleton<ICommitInterceptor>(failure))
            .ConfigureLogging(logging => logging.AddProvider(log).AddFilter<CollectedLog>(null, LogLevel.Warning)));
        var client = cluster.CreateClient();
        await client.PostTextAsync("/carts/ann");

        (await client.PostAsync("/carts/ann", null)).StatusCode.ShouldBe(HttpStatusCode.GatewayTimeout);

        await Eventually.Until(async () => (await client.GetAsync("/carts/ann")).IsSuccessStatusCode, "the shard");
        (await client.GetStringAsync("/carts/ann")).ShouldBe(count);
        (await client.PostAsync("/carts/ann", null)).StatusCode.ShouldBe(HttpStatusCode.OK);
        string.Join('\n', log.Problems).ShouldContain("failed unexpectedly; loading it again");
    }

    private sealed class SecondCommitFails(bool isStored) : ICommitInterceptor
    {
        private int commits;

        public async Task<bool> CommitAsync(ShardClaim claim, WriteBatch batch, Func<ValueTask<bool>> commit, CancellationToken closed)
        {
            if (Interlocked.Increment(ref commits) != 2)
                return await commit();
            if (isStored)
                await commit();
            throw new InsufficientMemoryException();
        }
    }
}
