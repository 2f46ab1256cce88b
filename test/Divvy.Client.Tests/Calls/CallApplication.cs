using Divvy.Client.AspNetCore;
using Divvy.Client.Calls;
using Divvy.Client.Tests.EndToEnd;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Client.Tests.Calls;

/// <summary>One instance whose counters are called, and which calls others.</summary>
internal static class CallApplication
{
    public static async Task<WebApplication> StartAsync(
        string id,
        Uri server,
        Func<Shard, Work, CancellationToken, ValueTask<string>> work,
        Action<ShardCallOptions>? configure = null)
    {
        var builder = TestInstance.CreateBuilder<CounterHandler>("counters", id, server);
        builder.Services.AddShardCalls("counters", configure);
        builder.Services.AddShardCallHandler<AddHandler>();
        builder.Services.AddShardCallHandler<CallParityTests.Handlers>();
        builder.Services.AddShardCallHandler(work);
        var app = builder.Build();
        await app.StartAsync();
        return app;
    }

    public static ShardCaller Caller(WebApplication app) => app.Services.GetRequiredService<ShardCaller>();

    private sealed class AddHandler(CounterHandler counters) : IShardCallHandler<Add, long>, IShardCallHandler<AddAgain, long>
    {
        public ValueTask<long> HandleAsync(Shard shard, Add request, CancellationToken cancellationToken) =>
            new(counters.Increment(shard.Id, shard.Key!));

        public ValueTask<long> HandleAsync(Shard shard, AddAgain request, CancellationToken cancellationToken) =>
            new(counters.Increment(shard.Id, shard.Key!));
    }
}
