using Divvy.Client.CacheLeases;
using Divvy.Client.Tests.Hosting;
using Divvy.Client.Tests.Servers;
using Divvy.Core.Identity;
using Divvy.Rpc.Sharding;
using Divvy.TestKit;

namespace Divvy.Client.Tests.CacheLeases;

/// <summary>An owner lends answers to a gateway (R26).</summary>
public sealed class CacheLeaseCoordinatorTests
{
    private const string Gateway = "gateway";
    private const ulong Key = 7;
    private const long Minute = 60_000;

    private static readonly ShardId S1 = new("s1");

    [Fact]
    public async Task BeginWrite_KeyThatAGatewayKeeps_WaitsForItsWord()
    {
        await using var fixture = new HostFixture();
        await ActiveAsync(fixture);
        var news = await LendAsync(fixture);

        var write = fixture.Host.Copies.BeginWriteAsync(S1, Key, writer: null);
        write.IsCompleted.ShouldBeFalse();
        var recall = (await TellAsync(fixture, news)).ShouldNotBeNull();
        recall.Recalls.ShouldBe([Key]);
        write.IsCompleted.ShouldBeFalse();
        fixture.Host.Copies.Grant(Gateway, S1, Key, Key, Minute).ShouldBe(0, "it is being written");

        _ = TellAsync(fixture, recall);
        await Eventually.Within(write, "the write");
        fixture.Host.Copies.EndWrite(S1, Key);
        fixture.Host.Copies.Grant(Gateway, S1, Key, Key, Minute).ShouldBe(news.Token);
    }

    [Fact]
    public async Task Tell_BeforeTheFirstSession_GrantsNoLease()
    {
        await using var fixture = new HostFixture();
        fixture.Time.Advance(TimeSpan.FromSeconds(1));

        var news = await fixture.Host.Copies.TellAsync(Gateway, 0, 0, CancellationToken.None);

        news.ShouldNotBeNull().LeaseMs.ShouldBe(0);
    }

    [Fact]
    public async Task BeginWrite_GatewayThatIsSilent_WaitsForTheEndOfItsLease()
    {
        await using var fixture = new HostFixture();
        await ActiveAsync(fixture);
        await LendAsync(fixture);
        var write = fixture.Host.Copies.BeginWriteAsync(S1, Key, writer: null);
        await fixture.Time.WaitForTimerAsync(TimeSpan.FromMilliseconds(CacheLeaseCoordinator.LeaseMs));
        write.IsCompleted.ShouldBeFalse();
        fixture.Time.Advance(TimeSpan.FromMilliseconds(CacheLeaseCoordinator.LeaseMs));
        await Eventually.Within(write, "the write");
    }

    [Fact]
    public async Task Yielding_ShardThatAGatewayKeepsCopiesOf_AcknowledgesOnlyAfterItsWord()
    {
        await using var fixture = new HostFixture();
        var stream = await ActiveAsync(fixture);
        var news = await LendAsync(fixture);
        await stream.SendAsync(Wire.Role("s1", 6, RoleKind.RoleYielding, generation: 3));
        await fixture.Handler.ExpectAsync("prepare-drop");
        var told = TellAsync(fixture, news);
        await Eventually.Within(told, "news for the gateway");
        var recall = (await told).ShouldNotBeNull();
        recall.Recalls.ShouldBe([Key]);
        fixture.JournalEvents.ShouldNotContain(Core.Hosting.JournalEvent.Yielded);
        _ = TellAsync(fixture, recall);
        await stream.ReadAckAsync(Acknowledgement.Yielded);
    }

    [Fact]
    public async Task Tell_SessionThatEndsSoon_LendsNoLongerThanItIsBelieved()
    {
        await using var fixture = new HostFixture(timersFire: false);
        await fixture.StartAsync(ttlMs: 10_000);
        await Eventually.Until(() => fixture.Host.HasSession, "a session");
        (await fixture.Host.Copies.TellAsync(Gateway, 0, 0, default))!.LeaseMs.ShouldBe(CacheLeaseCoordinator.LeaseMs);
        // A tenth of the time is the margin.
        fixture.Time.Advance(TimeSpan.FromMilliseconds(8_700));
        (await fixture.Host.Copies.TellAsync(Gateway, 0, 0, default))!.LeaseMs.ShouldBe(300);
        fixture.Time.Advance(TimeSpan.FromMilliseconds(300));
        (await fixture.Host.Copies.TellAsync("another", 0, 0, default))!.LeaseMs.ShouldBe(0);
    }

    private static async Task<FakeSession> ActiveAsync(HostFixture fixture)
    {
        var stream = await fixture.StartAsync();
        await stream.SendAsync(Wire.Role("s1", 5, RoleKind.RoleActive, generation: 3));
        await stream.ReadAckAsync(Acknowledgement.Active);
        await fixture.Handler.ExpectAsync("prepare-add");
        await fixture.Handler.ExpectAsync("add");
        return stream;
    }

    private static async Task<CacheLeaseUpdate> LendAsync(HostFixture fixture)
    {
        var news = (await fixture.Host.Copies.TellAsync(Gateway, 0, 0, default)).ShouldNotBeNull();
        fixture.Host.Copies.Grant(Gateway, S1, Key, Key, Minute).ShouldBe(news.Token);
        return news;
    }

    private static Task<CacheLeaseUpdate?> TellAsync(HostFixture fixture, CacheLeaseUpdate last) =>
        fixture.Host.Copies.TellAsync(Gateway, last.Token, last.Number, default);
}
