using Divvy.Client.Etcd;
using Divvy.Client.Hosting;
using Divvy.Client.Servers;
using Divvy.Client.Storage;
using Divvy.Coordination;
using Divvy.Coordination.Layout;
using Divvy.Coordination.Mirror;
using Divvy.Core.Assignment;
using Divvy.Core.Identity;
using Divvy.Core.Keys;
using Divvy.Node.Life;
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
    private readonly RpcServices services = new();

    public StoreBench()
    {
        var never = new ManualTimeProvider();
        store = new EmbeddedStore(new EmbeddedStoreOptions(), never);
        store.MapInternalTo(services);
        Server = new InProcessChannel(services, never);
        Etcd = EtcdClient.InProcess(Server, timeProvider: never);
        var options = new CoordinationOptions
        {
            ServerId = "s",
            HasDurableStore = true,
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

    public StoreMirror Mirror => server.Mirror;

    public long CompactedRevision => store.Snapshot().CompactedRevision;

    public bool HasTable => store.CreateValueTables().IsComplete("/values/game/");

    public long LogEntries => store.Snapshot().AppliedIndex;

    /// <summary>The server has neither room nor a reserve.</summary>
    public bool IsFull { get; set; }

    /// <summary>Runs before a write reaches the server.</summary>
    public Func<WriteValuesRequest, Task>? BeforeWrite { get; set; }

    /// <summary>Runs after the store has applied a write, before its owner hears of it.</summary>
    public Func<WriteValuesRequest, Task>? AfterWrite { get; set; }

    /// <summary>How many reads have reached the server.</summary>
    public int Reads { get; private set; }

    /// <summary>How many claims and batches have reached it as requests.</summary>
    public int WriteRequests { get; private set; }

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
        var channel = new InProcessChannel(NewWay(), new ManualTimeProvider());
        return new OpenShards(new ServerChannels([channel, channel]), options ?? new(), time ?? Time);
    }

    /// <summary>An instance in the process of the store's member, until its channel leads elsewhere.</summary>
    public (OpenShards Shards, OwnChannel Channel) Node(ShardStoreOptions options, TimeProvider? time = null, Func<ILocalTable, ILocalTable>? wrap = null)
    {
        var channel = new OwnChannel(new ManualTimeProvider());
        var way = NewWay();
        ILocalTable? table = null;
        way.FindTable = space => table ??= services.FindTable!(space) is { } found ? wrap?.Invoke(found) ?? found : null;
        way.WriteTable = batch => BeforeWrite is null && AfterWrite is null ? services.WriteTable!(batch) : new(false);
        channel.LeadTo(way);
        channel.UseAsync(new InProcessChannel(NewWay(), new ManualTimeProvider())).IsCompleted.ShouldBeTrue();
        return (new OpenShards(new ServerChannels([channel]), options, time ?? Time), channel);
    }

    /// <summary>Moves the namespace's values into a table. The store must own its shard.</summary>
    public async Task SwitchAsync(ShardStore owner)
    {
        await StartAsync();
        await SeeAsync((await Etcd.GetAsync(EtcdRange.Prefix("/shards/"))).Items[^1].ModRevision);
        HasTable.ShouldBeFalse();
        await owner.SetAsync("first", 0);
        await Eventually.Until(() => services.FindTable!("game") is not null, "a complete table");
    }

    public async Task<ShardStore> OwnAsync(
        OpenShards instance, long generation, HashRange range = default, CancellationToken ended = default, string name = "0")
    {
        await RecordAsync(generation, range, name);
        var shard = new ShardContext
        {
            Namespace = "game",
            Shard = new ShardId(name),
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

    public Task RecordAsync(long generation, HashRange range = default, string name = "0") => Etcd.PutAsync(
        $"/shards/game/{name}", StoreCodec.Encode(new ShardRecord { Shard = new(name), Range = range, Generation = new(generation) }));

    public async ValueTask DisposeAsync()
    {
        await server.DisposeAsync();
        await Etcd.DisposeAsync();
        await store.DisposeAsync();
    }

    private RpcServices NewWay() => new RpcServices()
        .Unary(ValueMethods.Read, (read, _) =>
        {
            Reads++;
            return Server.UnaryAsync(ValueMethods.Read, read);
        })
        .Unary(ValueMethods.Write, async (write, _) =>
        {
            WriteRequests++;
            await (BeforeWrite?.Invoke(write) ?? Task.CompletedTask);
            var response = await Server.UnaryAsync(ValueMethods.Write, write);
            await (AfterWrite?.Invoke(write) ?? Task.CompletedTask);
            return response;
        });
}
