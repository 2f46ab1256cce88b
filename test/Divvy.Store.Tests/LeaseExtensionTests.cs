using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Divvy.Rpc.Threading;
using Divvy.Store.Node;
using Divvy.Store.Tests.Conformance;
using Divvy.TestKit;

namespace Divvy.Store.Tests;

/// <summary>Sessions at a leader whose machine is oversubscribed (R33). A restart stands for a change of leader.</summary>
[Trait("Category", "Slow")]
public sealed class LeaseExtensionTests : IAsyncLifetime
{
    private const long Lease = 7;

    private readonly TempDirectory directory = new();
    private readonly ManualTimeProvider time = new();
    private readonly CollectedLog log = new();
    private TimeSpan expectedPause;
    private EmbeddedStore store = null!;

    public async Task InitializeAsync()
    {
        await OpenAsync();
        await using var channel = store.Connect();
        await channel.UnaryAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { ID = Lease, TTL = 4 });
        Renew().ShouldBe(4);
    }

    public async Task DisposeAsync()
    {
        await store.DisposeAsync();
        directory.Dispose();
    }

    [Fact]
    public async Task Extension_IsGrantedOnlyFromTheLog_AndTheNextLeaderKeepsIt()
    {
        expectedPause = PauseEstimate.ExtendsFrom;
        Renew().ShouldBe(4);
        await PassAsync(0);
        Renew().ShouldBe(12);
        log.Text.ShouldContain("Sessions last 12 s");

        expectedPause = TimeSpan.Zero;
        await RestartAsync();
        await PassAsync(1);

        Renew().ShouldBe(4);
        (await LeftAsync()).ShouldBe(11);
    }

    [Fact]
    public async Task Extension_AfterTheOverload_IsTakenBackOnceThePromiseHasRunOut()
    {
        expectedPause = PauseEstimate.ExtendsFrom;
        await PassAsync(0);
        Renew().ShouldBe(12);
        expectedPause = TimeSpan.Zero;

        var applied = store.Snapshot().AppliedIndex;
        await PassAsync(7);
        Renew().ShouldBe(4);
        (await LeftAsync()).ShouldBe(5);
        (store.Snapshot().AppliedIndex - applied).ShouldBe(1, "only the test has written");
        await PassAsync(1);

        await RestartAsync();
        (await LeftAsync()).ShouldBe(4);
    }

    [Fact]
    public async Task ClientOfEtcdsApi_GetsTheTimeThatItAskedFor()
    {
        expectedPause = PauseEstimate.ExtendsFrom;
        await PassAsync(0);

        await using var channel = store.Connect();
        await using var renewals = channel.Open(EtcdMethods.LeaseKeepAlive);
        await renewals.WriteAsync(new LeaseKeepAliveRequest { ID = Lease });

        (await renewals.ReadAsync().AsTask().Within("the renewal"))!.TTL.ShouldBe(4);
    }

    [Fact]
    public void Extension_WhileItIsBeingTakenBack_IsNotGranted()
    {
        var extensions = new LeaseExtensions();
        extensions.Inherit(Lease, 4, TimeSpan.Zero);
        extensions.TakeCheckpoints(TimeSpan.Zero, 10).ShouldBe([(Lease, 0)]);

        extensions.IsOn = true;

        extensions.Renew(Lease, 4, mayExtend: true, TimeSpan.Zero).Seconds.ShouldBe(4);
    }

    [Fact]
    public void Extension_WhoseCheckpointWasRejected_IsProposedAgain()
    {
        var extensions = new LeaseExtensions { IsOn = true };
        extensions.Renew(Lease, 4, mayExtend: true, TimeSpan.Zero);
        extensions.TakeCheckpoints(TimeSpan.Zero, 10).ShouldBe([(Lease, 12)]);
        extensions.TakeCheckpoints(TimeSpan.Zero, 10).ShouldBeEmpty();

        extensions.Rejected(Lease);

        extensions.TakeCheckpoints(TimeSpan.Zero, 10).ShouldBe([(Lease, 12)]);
    }

    private double? Renew() => store.RenewBlocking(Lease, Eventually.Patience)?.TotalSeconds;

    private async Task OpenAsync()
    {
        var options = new EmbeddedStoreOptions { DataDirectory = directory.Path, PollInBackground = false };
        store = EmbeddedStore.OpenIn(options, new MemberEnvironment
        {
            Disks = MemberDisks.Open(directory.Path),
            Transport = _ => null,
            Clock = time,
            Grace = () => expectedPause,
            Loggers = log,
        });
        await store.Ready.Within("the leader");
    }

    private async Task RestartAsync()
    {
        await store.DisposeAsync();
        await OpenAsync();
    }

    /// <summary>Lets time pass, and waits until the log has everything that came of it.</summary>
    private async Task PassAsync(int seconds)
    {
        time.Advance(TimeSpan.FromSeconds(seconds));
        store.Poll();
        await using var channel = store.Connect();
        await new Api(channel).PutAsync("key", "value");
    }

    private async Task<long> LeftAsync()
    {
        await using var channel = store.Connect();
        return (await channel.UnaryAsync(EtcdMethods.LeaseTimeToLive, new LeaseTimeToLiveRequest { ID = Lease })).TTL;
    }
}
