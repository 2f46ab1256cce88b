using Divvy.Client.Etcd;
using Divvy.Coordination.Layout;
using Divvy.Coordination.Tests.Fixtures;
using Divvy.Etcd;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Google.Protobuf;

namespace Divvy.Coordination.Tests.Containment;

/// <summary>An instance waits one second for each response, so a slow store commits changes that nobody awaits.</summary>
public sealed class CrashServiceTests(StoreFixture stores) : IClassFixture<StoreFixture>
{
    private const string Space = TestCluster.Space;

    public static TheoryData<StoreKind> Stores => StoreFixture.Stores;

    [Theory, MemberData(nameof(Stores))]
    public async Task Judgement_WhoseRequestIsCancelledAfterTheCommit_IsLogged(StoreKind kind)
    {
        await using var cluster = await TestCluster.StartAsync(stores, kind, new NamespaceConfig());
        await cluster.JoinAsync("survivor");
        await cluster.UntilAsync(space => !space.Instances.IsEmpty, "the survivor");
        var crashed = cluster.Layout.RunPrefix(Space) + "dead";
        await cluster.First.Store.PutAsync(crashed, new RunList { IsLoading = true }.ToByteArray());

        var server = await CancelAfterCommitAsync(cluster, new() { RoleRevision = 1, WatchMs = 60_000 });

        await server.Log.WaitForAsync("may have crashed");
    }

    [Theory, MemberData(nameof(Stores))]
    public async Task Acquittal_WhoseRequestIsCancelledAfterTheCommit_IsReported(StoreKind kind)
    {
        await using var cluster = await TestCluster.StartAsync(stores, kind, new NamespaceConfig());
        var work = new WorkName { Kind = RunKind.Message, Key = "cart", Method = "Add", EntityClass = "Cart" };
        var suspect = new Suspect { Id = work.Id.Exact, Work = work, Points = 12, ExpiresMs = long.MaxValue, QuarantinedUntilMs = long.MaxValue };
        await cluster.First.Store.PutAsync(cluster.Layout.CrashPrefix + Space, new CrashRecord { Suspects = { suspect } }.ToByteArray());

        var server = await CancelAfterCommitAsync(cluster, new() { Cleared = { suspect.Id } });

        await server.Log.WaitForAsync("its quarantine has ended");
    }

    /// <summary>Sends a request to a new server, and gives up when that has changed the record.</summary>
    private static async Task<TestServer> CancelAfterCommitAsync(TestCluster cluster, SyncCrashesRequest request)
    {
        SlowClient? store = null;
        var server = await cluster.AddServerAsync(wrap: inner => store = new(inner, cluster.Layout.CrashPrefix + Space));
        request.Namespace = Space;
        request.Instance = "survivor";
        request.Session = 1;
        using var patience = new CancellationTokenSource();

        var response = server.Channel.UnaryAsync(ValueMethods.SyncCrashes, request, null, patience.Token).AsTask();
        await store!.Committed.Task.Within("the commit");
        await patience.CancelAsync();
        await Eventually.Until(() => response.IsCompleted, "the cancellation");
        response.IsCompletedSuccessfully.ShouldBeFalse();
        store.Responds.SetResult();
        return server;
    }

    /// <summary>Commits a change of one key, and withholds the response.</summary>
    private sealed class SlowClient(IEtcdClient inner, string key) : DelegatingEtcdClient(inner)
    {
        public TaskCompletionSource Committed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Responds { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override async Task<TxnResult> TxnAsync(EtcdTxn txn, CancellationToken cancellationToken = default)
        {
            var result = await base.TxnAsync(txn, cancellationToken);
            var stored = await GetAsync(EtcdRange.Key(key), null, cancellationToken);
            if (txn.IsReadOnly || stored.First?.ModRevision != result.Revision)
                return result;
            Committed.TrySetResult();
            await Responds.Task.WaitAsync(cancellationToken);
            cancellationToken.ThrowIfCancellationRequested();
            return result;
        }
    }
}
