using Divvy.Client.Hosting;
using Divvy.Client.Servers;
using Divvy.Client.Storage;
using Divvy.Core.Keys;
using Divvy.Rpc;
using Divvy.Rpc.InProcess;
using Divvy.TestKit;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.PostgreSql.Tests;

/// <summary>Stores on an engine, without servers: the test says who owns what, and former owners never learn it.</summary>
internal sealed class Owners : DisposableGroup
{
    public CollectedLog Log { get; } = new();

    public CollectedLog EngineLog { get; } = new();

    /// <summary>What loads have reported last.</summary>
    public string? Progress { get; private set; }

    public static string NewSchema() => $"test_{Guid.NewGuid():N}";

    public static async Task<ShardStoreException> FailsAsync(Task task, ShardStoreFailure expected, string cause = "")
    {
        var failure = await Should.ThrowAsync<ShardStoreException>(task.Within("a failure"));
        failure.Failure.ShouldBe(expected, failure.ToString());
        failure.Message.ShouldContain(cause);
        return failure;
    }

    public PostgreSqlEngine Connect(string connection, string schema)
    {
        var services = new ServiceCollection().AddLogging(logging => logging.AddProvider(EngineLog));
        return Own(PostgreSqlEngineFactory.Create(services.BuildServiceProvider(), connection, schema));
    }

    public OpenShards Instance(IStateEngine engine, ShardStoreOptions? options = null, TimeProvider? time = null) => Own(new OpenShards(
        new ServerChannels([new InProcessChannel(new RpcServices())]), options ?? new(), time ?? TimeProvider.System, Log, engine));

    public ShardContext Shard(long generation, HashRange range = default, Func<byte[], Task>? sendNote = null, string? name = null) => new()
    {
        Namespace = "game",
        Shard = new(name ?? range.ToString()),
        Range = range,
        Generation = new(generation),
        Attempt = 1,
        Reason = "",
        OwnershipEnded = default,
        Progress = status => Progress = status ?? Progress,
        SendStoreNote = sendNote,
    };

    public async Task<ShardStore> OwnAsync(OpenShards instance, long generation, HashRange range = default)
    {
        await instance.Lifecycle.OpenAsync(Shard(generation, range), default).Within("the shard's values");
        return new ShardStore(instance, () => true);
    }

    public Task<ShardStore> OwnAsync(IStateEngine engine, long generation, ShardStoreOptions? options = null) =>
        OwnAsync(Instance(engine, options), generation);
}
