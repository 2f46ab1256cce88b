using System.Collections.Concurrent;
using Divvy.Client.Etcd;
using Divvy.Rpc;
using Divvy.Rpc.InProcess;
using Divvy.Store;
using Divvy.TestKit.Etcd;
using Divvy.TestKit.Stores;
using Xunit;

namespace Divvy.TestKit.Clusters;

/// <summary>The stores of one test class, each started when first used. Tests keep apart by key prefixes; each server gets
/// a client of its own, so that one can lose the store without the others.</summary>
public sealed class StoreFixture : DisposableGroup, IAsyncLifetime
{
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PatientTimeout = TimeSpan.FromSeconds(30);

    private readonly SemaphoreSlim starting = new(1, 1);
    private readonly RpcServices services = new();
    private readonly Dictionary<StoreKind, StoreCluster> clusters = [];
    private readonly ConcurrentDictionary<StoreKind, Lazy<Task<IEtcdClient>>> shared = [];
    private EtcdProcess? etcd;
    private EmbeddedStore? embedded;
    private int connections;

    /// <summary>The stores that can run on this machine. Where etcd is missing, the test kit's own test says so.</summary>
    public static TheoryData<StoreKind> Stores
    {
        get
        {
            var stores = new TheoryData<StoreKind>(StoreKind.Embedded, StoreKind.Durable, StoreKind.Members);
            if (EtcdBinary.SkipReason is null)
                stores.Add(StoreKind.Etcd);
            return stores;
        }
    }

    public static EtcdClient Connect(string endpoint, TimeSpan? timeout = null) => new(new EtcdClientOptions
    {
        Endpoints = EtcdEndpoints.Parse(endpoint),
        Timeout = timeout ?? DefaultTimeout,
        BackoffMax = TimeSpan.FromMilliseconds(200),
    });

    /// <summary>The one patient client that the tests of the class share.</summary>
    public Task<IEtcdClient> ClientAsync(StoreKind kind) =>
        shared.GetOrAdd(kind, new Lazy<Task<IEtcdClient>>(async () => Own(await ConnectAsync(kind, PatientTimeout)).Client)).Value;

    /// <summary>A new client, and what cuts it off from its store.</summary>
    public async Task<StoreConnection> ConnectAsync(StoreKind kind, TimeSpan? timeout = null)
    {
        await starting.WaitAsync();
        try
        {
            if (kind == StoreKind.Etcd)
            {
                etcd ??= Own(await EtcdProcess.StartNewAsync());
                return new StoreConnection(Connect(etcd.Endpoint, timeout), null);
            }
            if (kind is StoreKind.Durable or StoreKind.Members)
                return new StoreConnection(Connect(await ClusterAsync(kind), timeout), null);
            if (embedded is null)
            {
                embedded = Own(new EmbeddedStore(new EmbeddedStoreOptions { PollInterval = TimeSpan.FromMilliseconds(20) }));
                embedded.MapTo(services);
            }
            var channel = new InProcessChannel(services);
            return new StoreConnection(EtcdClient.InProcess(channel, timeout), channel);
        }
        finally
        {
            starting.Release();
        }
    }

    public Task InitializeAsync() => Task.CompletedTask;

    async Task IAsyncLifetime.DisposeAsync()
    {
        await DisposeAsync();
        starting.Dispose();
    }

    private async Task<StoreCluster> ClusterAsync(StoreKind kind)
    {
        if (!clusters.TryGetValue(kind, out var cluster))
            clusters.Add(kind, cluster = Own(new StoreCluster(kind == StoreKind.Durable ? 1 : 3)));
        await cluster.ReadyAsync();
        return cluster;
    }

    private EtcdClient Connect(StoreCluster cluster, TimeSpan? timeout)
    {
        var first = connections++ % cluster.Endpoints.Count;
        return new EtcdClient(new EtcdClientOptions
        {
            Endpoints = [.. cluster.Endpoints.Skip(first), .. cluster.Endpoints.Take(first)],
            Channels = cluster.Open,
            Timeout = timeout ?? DefaultTimeout,
            BackoffMax = TimeSpan.FromMilliseconds(200),
        });
    }
}
