using Divvy.Client.Etcd;
using Divvy.Client.Hosting;
using Divvy.Client.Servers;
using Divvy.Client.Storage;
using Divvy.Coordination;
using Divvy.Coordination.Layout;
using Divvy.Core.Assignment;
using Divvy.Core.Identity;
using Divvy.Core.Keys;
using Divvy.Rpc;
using Divvy.Rpc.InProcess;
using Divvy.Rpc.Sharding;
using Divvy.Store;
using Divvy.TestKit;

namespace Divvy.Node.Tests.Storage;

/// <summary>A real server and store on a clock that stands still. The test writes the shard's record, so owners never
/// learn that they are former ones.</summary>
internal sealed class StoreBench : IAsyncDisposable
{
    private readonly EmbeddedStore store;
    private readonly CoordinationServer server;

    public StoreBench()
    {
        var (services, never) = (new RpcServices(), new ManualTimeProvider());
        store = new EmbeddedStore(new EmbeddedStoreOptions(), never);
        store.MapInternalTo(services);
        Server = new InProcessChannel(services, never);
        Etcd = EtcdClient.InProcess(Server, timeProvider: never);
        var options = new CoordinationOptions
        {
            ServerId = "s",
            CompactAfterBytes = 100_000,
            HasRoomForValues = () => new(!IsFull),
            ValueTables = store.CreateValueTables(),
        };
        server = new CoordinationServer(options, Etcd, never);
        server.MapTo(services);
    }

    public ManualTimeProvider Time { get; } = new();

    public EtcdClient Etcd { get; }

    public IRpcChannel Server { get; }

    public long CompactedRevision => store.Snapshot().CompactedRevision;

    public bool HasTable => store.CreateValueTables().IsComplete("/values/game/");

    public long LogEntries => store.Snapshot().AppliedIndex;

    /// <summary>The server has neither room nor a reserve.</summary>
    public bool IsFull { get; set; }

    /// <summary>Runs before a write reaches the server.</summary>
    public Func<WriteValuesRequest, Task>? BeforeWrite { get; set; }

    /// <summary>What loads have reported.</summary>
    public List<string?> Progress { get; } = [];

    /// <summary>Starts the server's loops, which most tests do not need. Only then can values move into a table.</summary>
    public Task StartAsync() => server.StartAsync();

    public Task SeeAsync(long revision) => server.Mirror.WaitForAsync(new(revision), default);

    public async Task<ShardStore> OwnAsync(
        long generation, HashRange range = default, ShardStoreOptions? options = null, CancellationToken ended = default) =>
        await OwnAsync(Instance(options), generation, range, ended);

    public OpenShards Instance(ShardStoreOptions? options = null, TimeProvider? time = null)
    {
        var way = new RpcServices()
            .Unary(ValueMethods.Read, (read, _) => Server.UnaryAsync(ValueMethods.Read, read))
            .Unary(ValueMethods.Write, async (write, _) =>
            {
                await (BeforeWrite?.Invoke(write) ?? Task.CompletedTask);
                return await Server.UnaryAsync(ValueMethods.Write, write);
            });
        var channel = new InProcessChannel(way, new ManualTimeProvider());
        return new OpenShards(new ServerChannels([channel, channel]), options ?? new(), time ?? Time);
    }

    public async Task<ShardStore> OwnAsync(OpenShards instance, long generation, HashRange range = default, CancellationToken ended = default)
    {
        await RecordAsync(generation, range);
        var shard = new ShardContext
        {
            Namespace = "game",
            Shard = new ShardId("0"),
            Range = range,
            Generation = new Generation(generation),
            Attempt = 1,
            Reason = "",
            OwnershipEnded = ended,
            Progress = Progress.Add,
        };
        await instance.Lifecycle.OpenAsync(shard, CancellationToken.None).WaitAsync(Eventually.Patience, CancellationToken.None);
        return new ShardStore(instance, () => true);
    }

    public Task RecordAsync(long generation, HashRange range = default) => Etcd.PutAsync(
        "/shards/game/0", StoreCodec.Encode(new ShardRecord { Shard = new("0"), Range = range, Generation = new(generation) }));

    public async ValueTask DisposeAsync()
    {
        await server.DisposeAsync();
        await Etcd.DisposeAsync();
        await store.DisposeAsync();
    }
}
