using Divvy.Client.AspNetCore;
using Divvy.Client.Calls;
using Divvy.Client.Storage;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.PostgresBench;

/// <summary>Adds one to a key's count, and records under the operation's name which count it made.</summary>
[ShardCall("add")]
internal sealed record Add(long Operation);

/// <summary>Reads a key's text, or replaces it.</summary>
[ShardCall("touch", IsRepeatable = true)]
internal sealed record Touch(bool Writes);

/// <summary>Succeeds if the key can be read.</summary>
[ShardCall("peek", IsRepeatable = true)]
internal sealed record Peek;

internal sealed record Counted(long Count, long Generation);

/// <summary>The application.</summary>
internal sealed class Instance(ShardStore store)
    : IShardCallHandler<Add, long>, IShardCallHandler<Touch, int>, IShardCallHandler<Peek, bool>
{
    /// <summary>256 bytes as JSON.</summary>
    public static readonly string Text = new('x', 254);

    public static async Task<int> RunAsync(string[] arguments)
    {
        var builder = WebApplication.CreateSlimBuilder(arguments);
        builder.Logging.AddFilter("Microsoft", LogLevel.Warning);
        builder.Services.AddShardStore(Cluster.Space).AddShardCalls(Cluster.Space).AddShardCallHandler<Instance>().AddEntity<Account>();
        await builder.Build().RunAsync();
        return 0;
    }

    public async ValueTask<long> HandleAsync(Shard shard, Add request, CancellationToken cancellationToken) =>
        await store.TransactAsync(shard.Key!, transaction =>
        {
            var next = new Counted((transaction.Get<Counted>(shard.Key!)?.Count ?? 0) + 1, shard.Generation.Value);
            transaction.Set(shard.Key!, next);
            transaction.Set(new(shard.Key!, $"{request.Operation}"), next);
            return next.Count;
        }, cancellationToken);

    public async ValueTask<bool> HandleAsync(Shard shard, Peek request, CancellationToken cancellationToken) =>
        await store.ListAsync(shard.Key!, cancellationToken) is not null;

    public async ValueTask<int> HandleAsync(Shard shard, Touch request, CancellationToken cancellationToken)
    {
        if (request.Writes)
            await store.SetAsync(shard.Key!, Text, null, cancellationToken);
        return (await store.GetAsync<string>(shard.Key!, cancellationToken))?.Length ?? 0;
    }
}
