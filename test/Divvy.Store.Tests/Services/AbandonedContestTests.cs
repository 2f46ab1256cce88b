using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Divvy.Store.Failpoints;
using Divvy.Store.Tests.Conformance;
using Divvy.TestKit;
using static Divvy.Store.Tests.Conformance.Api;

namespace Divvy.Store.Tests.Services;

/// <summary>Callers of locks and elections who give up while their key is on its way to the disk.</summary>
public sealed class AbandonedContestTests : IAsyncLifetime, IDisposable
{
    private const string Name = "contest";

    private static readonly TimeSpan patience = TimeSpan.FromSeconds(30);

    private readonly TempDirectory directory = new();
    private readonly ManualResetEventSlim diskResponds = new();
    private readonly TaskCompletionSource diskHangs = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly FailpointRegistry failpoints;
    private StoreHost host = null!;
    private Api api = null!;

    public AbandonedContestTests() => failpoints = new FailpointRegistry(FailpointEffects.Real with { Sleep = _ => Hang() });

    public async Task InitializeAsync()
    {
        host = await StoreHost.StartAsync(new EmbeddedStoreOptions { DataDirectory = directory.Path, Failpoints = failpoints });
        api = new Api(host.Channel);
    }

    public async Task DisposeAsync()
    {
        diskResponds.Set();
        await host.DisposeAsync();
    }

    public void Dispose()
    {
        diskResponds.Dispose();
        directory.Dispose();
    }

    [Fact]
    public Task Lock_WaiterGivesUpWhileItEnters_LeavesTheLine() => WaiterShouldLeaveAsync(LockAsync);

    [Fact]
    public Task Campaign_WaiterGivesUpWhileItEnters_LeavesTheLine() => WaiterShouldLeaveAsync(CampaignAsync);

    [Fact]
    public Task Lock_OwnerGivesUpAndRepeats_KeepsItsKey() => OwnerShouldStayAsync(LockAsync);

    [Fact]
    public Task Campaign_OwnerGivesUpAndRepeats_KeepsItsKey() => OwnerShouldStayAsync(CampaignAsync);

    [Fact]
    public async Task Campaign_LeaderGivesUpARepeat_StaysTheLeader()
    {
        var leader = await api.GrantAsync(100);
        await CampaignAsync(leader.ID, CancellationToken.None);

        await GiveUpWhileEnteringAsync(CampaignAsync, leader.ID);

        await CampaignAsync(leader.ID, CancellationToken.None);
        await ShouldHaveItsFirstKeyAsync(leader);
    }

    [Fact]
    public async Task Campaign_WaiterLosesItsKey_IsNotToldThatItLeads()
    {
        var leader = await api.GrantAsync(100);
        var waiter = await api.GrantAsync(100);
        await CampaignAsync(leader.ID, CancellationToken.None);
        var waiting = CampaignAsync(waiter.ID, CancellationToken.None);
        await Eventually.Until(async () => await api.GetAsync($"{Name}/{waiter.ID:x}") is not null, "the waiter's key");

        await host.Channel.UnaryAsync(EtcdMethods.LeaseRevoke, new LeaseRevokeRequest { ID = waiter.ID });
        await host.Channel.UnaryAsync(EtcdMethods.LeaseRevoke, new LeaseRevokeRequest { ID = leader.ID });

        (await Should.ThrowAsync<RpcException>(waiting)).Message.ShouldContain("election: not leader");
    }

    private async Task OwnerShouldStayAsync(Func<long, CancellationToken, Task> contend)
    {
        var owner = await api.GrantAsync(100);
        await GiveUpWhileEnteringAsync(contend, owner.ID);

        await contend(owner.ID, CancellationToken.None);
        await ShouldHaveItsFirstKeyAsync(owner);
    }

    private async Task ShouldHaveItsFirstKeyAsync(LeaseGrantResponse owner)
    {
        await api.PutAsync("later", ""); // Gives a wrong deletion the time to be applied.
        var key = await api.GetAsync($"{Name}/{owner.ID:x}");
        key.ShouldNotBeNull().CreateRevision.ShouldBe(owner.Header.Revision + 1);
    }

    private async Task WaiterShouldLeaveAsync(Func<long, CancellationToken, Task> contend)
    {
        var holder = await api.GrantAsync(100);
        await contend(holder.ID, CancellationToken.None);
        var waiter = await api.GrantAsync(100);
        await using var watch = await WatchClient.OpenAsync(host.Channel);
        await watch.CreateAsync(new WatchCreateRequest { Key = Bytes($"{Name}/{waiter.ID:x}") });

        await GiveUpWhileEnteringAsync(contend, waiter.ID);

        var changes = await watch.EventsAsync(2);
        changes.Select(change => change.Type).ShouldBe([Event.Types.EventType.Put, Event.Types.EventType.Delete]);
        (await api.GetAsync($"{Name}/{holder.ID:x}")).ShouldNotBeNull();
    }

    private async Task GiveUpWhileEnteringAsync(Func<long, CancellationToken, Task> contend, long lease)
    {
        failpoints.SetAll("walBeforeFdatasync=sleep(1)").ShouldBeEmpty();
        using var giveUp = new CancellationTokenSource();
        var entering = contend(lease, giveUp.Token);
        await diskHangs.Task.WaitAsync(patience);
        await giveUp.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(entering);
        diskResponds.Set();
    }

    private async Task LockAsync(long lease, CancellationToken cancellationToken) => await host.Channel.UnaryAsync(
        EtcdMethods.Lock, new LockRequest { Name = Bytes(Name), Lease = lease }, null, cancellationToken);

    private async Task CampaignAsync(long lease, CancellationToken cancellationToken) => await host.Channel.UnaryAsync(
        EtcdMethods.Campaign, new CampaignRequest { Name = Bytes(Name), Lease = lease }, null, cancellationToken);

    private void Hang()
    {
        diskHangs.TrySetResult();
        diskResponds.Wait();
    }
}
