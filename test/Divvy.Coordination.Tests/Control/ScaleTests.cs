using System.Collections.Concurrent;
using System.Diagnostics;
using Divvy.Client.Etcd;
using Divvy.Coordination.Layout;
using Divvy.Coordination.Tests.Fixtures;
using Divvy.Core.Assignment;
using Divvy.Etcd;
using Divvy.Ownership.Control;
using Divvy.Rpc.Sharding;
using Divvy.TestKit.Clusters;
using Xunit.Abstractions;

namespace Divvy.Coordination.Tests.Control;

/// <summary>Many shards and instances. The times are printed, not judged: the machine may be slow and shared.</summary>
[Trait("Category", "Slow")]
public sealed class ScaleTests(StoreFixture stores, ITestOutputHelper output) : IClassFixture<StoreFixture>
{
    private const int Shards = 10_000;
    private const int Instances = 100;

    public static TheoryData<StoreKind> Stores => StoreFixture.Stores;

    [Theory, MemberData(nameof(Stores))]
    public async Task FirstAssignment_OnTheOnlyNode_DoesNotWaitForMoreInstances(StoreKind kind)
    {
        await using var cluster = new TestCluster(stores, kind);
        await cluster.AddServerAsync(options => options with { SettleDelay = TimeSpan.FromMinutes(1), IsOnlyNode = () => true });
        await cluster.First.Server.EnsureNamespaceAsync(TestCluster.Space, new NamespaceConfig { Shards = 2 });

        var only = await cluster.JoinAsync("only");

        await only.UntilAsync(self => self.Active == 2, "its shards").WaitAsync(TimeSpan.FromSeconds(50));
    }

    [Theory, MemberData(nameof(Stores))]
    public async Task LargePlan_IsNotCommittedFarAheadOfTheMirror(StoreKind kind)
    {
        const int Count = 3 * PlanCommitter.MaxStepsAhead;
        await using var cluster = new TestCluster(stores, kind);
        var server = await cluster.AddServerAsync(
            options => options with { ControllerTtl = TimeSpan.FromMinutes(1) }, store => new LeadMeter(store, cluster));
        await server.Server.EnsureNamespaceAsync(TestCluster.Space, new NamespaceConfig { Shards = Count });

        await cluster.JoinAsync("only");
        await cluster.UntilAsync(space => space.Shards.Count == Count, "all records");

        ((LeadMeter)server.Store).Leads.Max().ShouldBeLessThanOrEqualTo(PlanCommitter.MaxStepsAhead);
    }

    [Theory, MemberData(nameof(Stores))]
    public async Task LargePlan_WhenAnInstanceIsLost_IsGivenUpForANewOne(StoreKind kind)
    {
        const int Count = 3 * PlanCommitter.MaxStepsAhead;
        await using var cluster = new TestCluster(stores, kind);
        var server = await cluster.AddServerAsync(
            options => options with { ControllerTtl = TimeSpan.FromMinutes(1) }, store => new InstanceKiller(store, cluster));
        await server.Server.EnsureNamespaceAsync(TestCluster.Space, new NamespaceConfig { Shards = Count });

        await cluster.JoinAsync("only");
        await cluster.UntilAsync(space => space.Shards.Count > 0 && space.Instances.Count == 0, "the loss");
        await cluster.JoinAsync("next");
        await cluster.UntilAsync(space => space.Shards.Count == Count, "all records");

        ((InstanceKiller)server.Store).Assigned.Distinct().Count().ShouldBeInRange(1, PlanCommitter.MaxStepsAhead);
    }

    [Fact]
    public async Task HugePlan_WhenAnInstanceIsLost_TakesItsShardsOverAndContinuesWithFewEvents()
    {
        const int Count = PlanCommitter.WorthContinuing + (2 * PlanCommitter.MaxStepsAhead);
        await using var cluster = new TestCluster(stores, StoreKind.Embedded);
        var server = await cluster.AddServerAsync(
            options => options with { ControllerTtl = TimeSpan.FromMinutes(1), SettleDelay = TimeSpan.FromSeconds(2) },
            store => new InstanceKiller(store, cluster));
        await server.Server.EnsureNamespaceAsync(TestCluster.Space, new NamespaceConfig { Shards = Count });
        var mostEvents = 0;
        var recordsAtTakeover = 0;
        server.Server.Mirror.Attach(update =>
        {
            var space = update.Snapshot.Get(TestCluster.Space);
            mostEvents = Math.Max(mostEvents, space.EventCount);
            if (recordsAtTakeover == 0 && space.Events.Values.Any(entry => entry.Batch.Events[0].Kind == StepKind.Takeover))
                recordsAtTakeover = space.Shards.Count;
        });

        // The first in the order of names gets its shards first.
        await Task.WhenAll(cluster.JoinAsync("only"), cluster.JoinAsync("other"));
        await cluster.UntilAsync(space => space.Shards.Count >= Count / 2, "the shards of the other instance");

        recordsAtTakeover.ShouldBeInRange(1, PlanCommitter.MaxStepsAhead);
        server.Log.Lines.Count(line => line.Contains("Planned namespace") && !line.Contains(" 0 takeovers")).ShouldBe(0, "no second plan");
        mostEvents.ShouldBeLessThanOrEqualTo(2 * PlanCommitter.MaxStepsAhead);
    }

    [Theory, MemberData(nameof(Stores))]
    public async Task FirstAssignment_OfTenThousandShards_ReachesEveryInstance(StoreKind kind)
    {
        await using var cluster = new TestCluster(stores, kind);
        var mayLead = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await cluster.AddServerAsync(options => options, store => new HeldElection(store, mayLead.Task));
        await cluster.First.Server.EnsureNamespaceAsync(TestCluster.Space, new NamespaceConfig { Shards = Shards });
        var watch = Stopwatch.StartNew();

        var joined = await Task.WhenAll(Enumerable.Range(0, Instances).Select(number => cluster.JoinAsync($"i{number}")));
        output.WriteLine($"{kind}: {Instances} registered after {watch.ElapsedMilliseconds} ms");
        (await cluster.UntilAsync(space => space.Instances.Count == Instances, "all instances")).Leader.ShouldBeNull();
        mayLead.SetResult();
        await Task.WhenAll(joined.Select(instance => instance.UntilAsync(self => self.Active == Shards / Instances, "its share")));
        output.WriteLine($"{kind}: {Shards} shards active after {watch.ElapsedMilliseconds} ms");

        await cluster.SettledAsync(Shards);
        joined.Sum(instance => instance.Active).ShouldBe(Shards);
        joined.SelectMany(instance => instance.Owned).Distinct().Count().ShouldBe(Shards);
        cluster.Now.Events.Values.SelectMany(entry => entry.Batch.Events).ShouldAllBe(entry => entry.Shard.Length > 0);
    }

    [Theory, MemberData(nameof(Stores))]
    public async Task Drain_OfOneOfTenInstances_MovesItsHundredShards(StoreKind kind)
    {
        await using var cluster = await TestCluster.StartAsync(stores, kind, new NamespaceConfig { Shards = 1_000 });
        var joined = await Task.WhenAll(Enumerable.Range(0, 10).Select(number => cluster.JoinAsync($"i{number}")));
        await Task.WhenAll(joined.Select(instance => instance.UntilAsync(self => self.Active == 100, "its share")));
        await cluster.SettledAsync(1_000);
        var watch = Stopwatch.StartNew();

        await joined[0].DrainAsync();
        await joined[0].UntilAsync(self => self.Roles.Values.All(role => role.Kind == RoleKind.RoleNone), "no shard left");
        output.WriteLine($"{kind}: 100 shards moved away after {watch.ElapsedMilliseconds} ms");

        await cluster.SettledAsync(1_000);
        await Task.WhenAll(joined.Skip(1).Select(instance => instance.UntilAsync(self => self.Active is 111 or 112, "its share")));
    }

    /// <summary>Ends the session of the instance "only" once it has shards, and notes all that were meant for it.</summary>
    private sealed class InstanceKiller(IEtcdClient inner, TestCluster cluster) : DelegatingEtcdClient(inner)
    {
        public ConcurrentQueue<string> Assigned { get; } = [];

        public override async Task<TxnResult> TxnAsync(EtcdTxn txn, CancellationToken cancellationToken = default)
        {
            var result = await base.TxnAsync(txn, cancellationToken);
            var records = txn.ToRequest().Success.Select(one => one.RequestPut)
                .Where(put => put?.Value.ToStringUtf8().Contains("\"only\"", StringComparison.Ordinal) == true).Select(put => put.Key.ToStringUtf8())
                .Where(key => key.StartsWith(cluster.Layout.ShardPrefix(TestCluster.Space), StringComparison.Ordinal)).ToList();
            records.ForEach(Assigned.Enqueue);
            if (records.Count == 0)
                return result;
            await base.TxnAsync(EtcdTxn.If().Then(EtcdOp.Delete(cluster.Layout.Service(TestCluster.Space, new("only")))), cancellationToken);
            await cluster.UntilAsync(space => !space.Instances.ContainsKey(new("only")), "the end of its session");
            return result;
        }
    }

    /// <summary>Keeps the server from becoming a controller, so that its first plan has all instances however slowly they join.</summary>
    private sealed class HeldElection(IEtcdClient inner, Task mayLead) : DelegatingEtcdClient(inner)
    {
        public override async Task<TxnResult> TxnAsync(EtcdTxn txn, CancellationToken cancellationToken = default)
        {
            if (txn.ToRequest().Success.Any(one => one.RequestPut?.Key.ToStringUtf8().Contains("/leaders/", StringComparison.Ordinal) == true))
                await mayLead.WaitAsync(cancellationToken);
            return await base.TxnAsync(txn, cancellationToken);
        }
    }

    /// <summary>Notes after each transaction how many records the store has that the mirror lacks.</summary>
    private sealed class LeadMeter(IEtcdClient inner, TestCluster cluster) : DelegatingEtcdClient(inner)
    {
        public ConcurrentQueue<long> Leads { get; } = [];

        public override async Task<TxnResult> TxnAsync(EtcdTxn txn, CancellationToken cancellationToken = default)
        {
            var result = await base.TxnAsync(txn, cancellationToken);
            var records = EtcdRange.Prefix(cluster.Layout.ShardPrefix(TestCluster.Space));
            var stored = await GetAsync(records, new GetOptions { CountOnly = true }, cancellationToken);
            Leads.Enqueue(stored.Count - cluster.Now.Shards.Count);
            return result;
        }
    }
}
