using Divvy.Client.CacheLeases;
using Divvy.Core.Identity;

namespace Divvy.Client.Tests.CacheLeases;

public sealed class CacheLeaseRegistryTests
{
    private const long LeaseMs = 1_000;
    private const long Minute = 60_000;
    private const ulong Key = 7;

    private static readonly SessionId Session = new(5);
    private static readonly ShardId Shard = new("3");

    private readonly CacheLeaseRegistry ledger = new(limit: 3, LeaseMs);
    private long lastToken;

    [Fact]
    public void Grant_GatewayThatWasNeverHeardOf_IsRefused() => Grant("a", Key, 0).ShouldBe(0);

    [Fact]
    public void TakeBack_KeyThatTwoKeep_OwesUntilEachHasSeenIt()
    {
        var (a, b) = (Hear("a", 0), Hear("b", 0));
        Grant("a", Key, 0).ShouldBe(a.Token);
        Grant("b", Key, 0).ShouldBe(b.Token);

        var debts = ledger.TakeBack(Key, writer: null, nowMs: 10);

        debts.Count.ShouldBe(2);
        a.Recalls.ShouldBe([Key]);
        Hear("a", 20, a.Token, a.Said);
        debts.Single(debt => debt.Holder == a).IsSettled(20).ShouldBeTrue();
        debts.Single(debt => debt.Holder == b).IsSettled(20).ShouldBeFalse();
        ledger.Count.ShouldBe(0);
    }

    [Fact]
    public void TakeBack_GatewayThatIsSilent_OwesNoLongerThanItsLease()
    {
        Hear("a", 0);
        Grant("a", Key, 0);
        var debt = ledger.TakeBack(Key, writer: null, nowMs: 900).ShouldHaveSingleItem();
        debt.IsSettled(LeaseMs - 1).ShouldBeFalse();
        debt.IsSettled(LeaseMs).ShouldBeTrue();
    }

    [Fact]
    public void TakeBack_WhileAnotherWriteWaits_WaitsAsWell()
    {
        Hear("a", 0);
        Grant("a", Key, 0);
        ledger.TakeBack(Key, writer: null, nowMs: 10).Count.ShouldBe(1);
        ledger.TakeBack(Key, writer: null, nowMs: 11).Count.ShouldBe(1);
    }

    [Fact]
    public void TakeBack_ByTheGatewayThatWrites_LeavesItsOwnCopy()
    {
        Hear("a", 0);
        Grant("a", Key, 0);
        ledger.TakeBack(Key, writer: "a", nowMs: 10).ShouldBeEmpty();
        ledger.TakeBack(Key, writer: "b", nowMs: 11).Count.ShouldBe(1);
    }

    [Fact]
    public void TakeBack_Shard_TakesNothingOfOthers()
    {
        var holder = Hear("a", 0);
        Grant("a", Key, 0);
        ledger.Grant("a", new ShardId("4"), 8, 8, Minute, 0);
        ledger.TakeBack(Shard, nowMs: 10).Count.ShouldBe(1);
        holder.Recalls.ShouldBe([Key]);
        ledger.Count.ShouldBe(1);
    }

    [Fact]
    public void Hear_AfterItsLeaseOrInAnotherSession_BeginsAnew()
    {
        var first = Hear("a", 0);
        var late = Hear("a", LeaseMs, first.Token);
        late.Token.ShouldNotBe(first.Token);
        ledger.Hear("a", late.Token, 0, new SessionId(6), LeaseMs + 1, () => ++lastToken)!.Token.ShouldNotBe(late.Token);
    }

    [Fact]
    public void Grant_BeyondTheLimit_IsRefusedUntilCopiesHaveRunOut()
    {
        var holder = Hear("a", 0);
        for (ulong key = 1; key <= 3; key++)
            ledger.Grant("a", Shard, key, key, forMs: 400, nowMs: 0).ShouldBe(holder.Token);
        Grant("a", 4, 499).ShouldBe(0);
        for (var now = 500; now < 1_600; now += 500)
            Hear("a", now, holder.Token);
        Grant("a", 4, 1_600).ShouldBe(holder.Token);
    }

    private CacheLeaseHolder Hear(string id, long nowMs, long token = 0, long seen = 0) =>
        ledger.Hear(id, token, seen, Session, nowMs, () => ++lastToken)!;

    private long Grant(string id, ulong key, long nowMs) => ledger.Grant(id, Shard, key, key, Minute, nowMs);
}
