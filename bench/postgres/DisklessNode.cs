using Divvy.Client.Hosting;
using Divvy.Entities;
using Divvy.Node;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Divvy.PostgresBench;

/// <summary>An application that is told nothing but its URL and its connection string.</summary>
internal static class DisklessNode
{
    public static async Task<int> RunAsync(string[] arguments)
    {
        var builder = WebApplication.CreateSlimBuilder(arguments);
        builder.Logging.AddFilter("Microsoft", LogLevel.Warning).AddSimpleConsole(console =>
        {
            console.SingleLine = true;
            console.TimestampFormat = "HH:mm:ss.f ";
        });
        builder.AddShardNode(Cluster.Space).Services.AddEntity<Counter>();
        builder.Services.AddHealthChecks().AddShardHost(failureStatus: HealthStatus.Unhealthy);
        var app = builder.Build();
        app.MapHealthChecks("/ready");
        app.MapPost("/counters/{id}", (string id, EntityClient entities) => entities.Get<Counter>(id).AddAsync()).WithIdempotencyKey();
        app.MapGet("/counters/{id}", (string id, EntityClient entities) => entities.Get<Counter>(id).ReadAsync());
        app.MapPost("/starve", StarvedRun.BlockPool);
        await app.RunAsync();
        return 0;
    }
}

internal sealed class Counter : Entity<long>
{
    public long Add() => ++State;

    [ReadOnly]
    public long Read() => State;
}
