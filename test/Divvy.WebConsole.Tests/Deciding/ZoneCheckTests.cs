using Divvy.Coordination.Safety;

namespace Divvy.WebConsole.Tests.Deciding;

public sealed class ZoneCheckTests
{
    [Theory]
    [InlineData("...", "")]
    [InlineData("abc", "")]
    [InlineData("aabbcC", "")]
    [InlineData("abbc-", "losing zone b would stop the store, with 2 of 5 voters left")]
    [InlineData("aabCC", "losing zone a would stop the store, with 1 of 3 voters left")]
    [InlineData("aabc", "losing zone a would stop the store, with 2 of 4 voters left")]
    [InlineData("aaaB", "losing zone a would stop all voters of the store")]
    [InlineData("ab.", "some voters of the store have no zone, so the loss of a zone may stop them all")]
    public void Voters_InZones_WarnOfTheZoneThatTheStoreNeeds(string nodes, string expected) =>
        Clauses(ZoneCheck.Judge(Stores.Of(nodes), [])).ShouldBe(expected);

    [Theory]
    [InlineData("..", 2, "")]
    [InlineData("ab", null, "")]
    [InlineData("aabbcc", 4, "")]
    [InlineData("aaabbc", 4, "losing zone a would leave game with 3 of the 4 instances that its load needs")]
    [InlineData("aa", null, "losing zone a would stop all instances of game")]
    public void Instances_InZones_WarnOfTheZoneThatTheNamespaceNeeds(string zones, int? forLoad, string expected) =>
        Clauses(ZoneCheck.Judge(Stores.Of("abc"), [Stores.Game(zones, forLoad)])).ShouldBe(expected);

    [Fact]
    public void ExternalEtcd_HasNoZones_SoItsServersAreJudged()
    {
        Clauses(ZoneCheck.Judge(Stores.Of("aab") with { IsEmbedded = false }, [])).ShouldBeEmpty();
        Clauses(ZoneCheck.Judge(Stores.Of("aaa") with { IsEmbedded = false }, [])).ShouldBe("losing zone a would stop all servers");
    }

    [Fact]
    public void Store_ThatDoesNotRespond_SaysNothingOfZones() =>
        ZoneCheck.Judge(Stores.Of("a..") with { Failure = "no leader" }, []).ShouldBeEmpty();

    [Fact]
    public void Verdict_WithAFinding_IsYesWithAWarning()
    {
        var verdict = DeployCheck.Judge(Stores.Of("aab"), [Stores.Game("ab")]);

        (verdict.Answer, verdict.Reasons.ShouldHaveSingleItem().Answer).ShouldBe(("yes", DeployReason.Warning));
    }

    private static string Clauses(IEnumerable<ZoneFinding> findings) =>
        string.Join("; ", findings.Select(finding => finding.Text.Split(" (")[0]));
}
