using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Divvy.Testing.Tests;

public sealed class StartOrderTests
{
    /// <summary>What a program does between <c>Build</c> and <c>Run</c>, such as creating its tables, is often not safe
    /// to do twice at once.</summary>
    [Fact]
    public async Task Instance_IsBuilt_WhenThePreviousOneHasStarted()
    {
        ConcurrentQueue<string> events = [];

        await using var cluster = await TestCluster.StartAsync<Program>(3, options =>
            options.ConfigureWebHost = web => web.ConfigureServices(services =>
            {
                events.Enqueue("built");
                services.AddHostedService(_ => new StartRecorder(events));
            }));

        events.ShouldBe(["built", "started", "built", "started", "built", "started"]);
    }

    private sealed class StartRecorder(ConcurrentQueue<string> events) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken)
        {
            events.Enqueue("started");
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
