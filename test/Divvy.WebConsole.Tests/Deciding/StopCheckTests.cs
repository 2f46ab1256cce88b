using Divvy.Coordination.Safety;

namespace Divvy.WebConsole.Tests.Deciding;

public sealed class StopCheckTests
{
    [Theory]
    [InlineData(".....", "n0,n1", "yes", "3 of 5 voters of the store would remain")]
    [InlineData(".....", "n0,n1,n2", "no", "only 2 of 5 voters of the store would remain")]
    [InlineData("....-", "n0,n1", "no", "only 2 of 5 voters of the store would remain (already down: n4)")]
    [InlineData("....-", "n0,n4", "yes", "3 of 5 voters of the store would remain (already down: n4)")]
    [InlineData("...AA", "n0,n3,n4", "yes", "2 of 3 voters of the store would remain")]
    [InlineData("....", "n0,n1", "no", "only 2 of 4 voters of the store would remain")]
    [InlineData(".", "n0", "no", "only 0 of 1 voters of the store would remain")]
    public void Voters_WithThoseAlreadyDown_MustKeepAMajority(string nodes, string names, string answer, string reason)
    {
        var verdict = Judge(Stores.Of(nodes), names);

        (verdict.Answer, verdict.Reasons.ShouldHaveSingleItem().Text).ShouldBe((answer, reason));
    }

    [Fact]
    public void Voter_ConnectedButNotServingYet_IsWaitedFor()
    {
        Judge(Stores.Of("...") with { Servers = ["n0", "n1"] }, "n0").Sentence
            .ShouldBe("Wait before you stop n0: the store needs n2 to catch up first.");
        Judge(Stores.Of("...") with { Servers = ["n0", "n1"] }, "n2").Answer.ShouldBe("yes");
    }

    [Fact]
    public void Server_WithAnotherIdThanItsMember_CountsAsAVoter()
    {
        var store = Stores.Of("...") with { Servers = ["x", "y", "z"] };

        (Judge(store, "x").Answer, Judge(store, "x,y").Answer).ShouldBe(("yes", "no"));
        Judge(store with { Zones = [new("x", 1, "a")] }, "x,n0").Answer.ShouldBe("yes");
    }

    [Fact]
    public void Servers_OnAnExternalEtcd_NeedOneToRemain()
    {
        var store = Stores.Of("...") with { IsEmbedded = false, Servers = ["x", "y", "z"] };

        Judge(store, "x,y").Answer.ShouldBe("yes");
        Judge(store, "x,y,z").Sentence.ShouldBe("Not safe to stop x, y, z: no server would remain.");
    }

    [Theory]
    [InlineData("i0,i1", null, "Safe to stop i0, i1: the store keeps its majority, and other instances can take the shards.")]
    [InlineData("i0,i1,i2", null, "Not safe to stop i0, i1, i2: no instance would remain to serve game.")]
    [InlineData("i0,i1", 2, "Not safe to stop i0, i1: game would keep 1 of the 2 instances that its load needs.")]
    public void Instances_ThatRemain_MustCarryTheLoad(string names, int? forLoad, string sentence) =>
        Judge(Stores.Of("..-"), names, Stores.Game("...", forLoad)).Sentence.ShouldBe(sentence);

    [Fact]
    public void Trouble_OfAStoppingInstanceOrAnotherNamespace_DoesNotCount()
    {
        var game = Stores.Game("...") with { Sick = [("i0", "disk full")] };
        var other = Stores.Game("") with { Name = "other", Moving = 1 };

        Judge(Stores.Of("..."), "i0", game, other).Answer.ShouldBe("yes");
        Judge(Stores.Of("..."), "i1", game).Answer.ShouldBe("no");
        Judge(Stores.Of("..."), "n0", other).Answer.ShouldBe("wait");
        Judge(Stores.Of("...") with { Failure = "no leader" }, "i0", game).Answer.ShouldBe("no");
    }

    private static DeployVerdict Judge(StoreFacts store, string names, params NamespaceFacts[] spaces) =>
        new StopCheck(store, spaces, names.Split(',').ToHashSet()).Judge();
}
