using Divvy.Core.Health;
using Divvy.Core.Identity;

namespace Divvy.Core.Tests.Health;

/// <summary>Each caller is a string with one character per instance a, b, c, ...: <c>+</c> reached, <c>-</c> unreachable,
/// <c>?</c> suspected, <c>.</c> not probed.</summary>
public sealed class ReachabilityPolicyTests
{
    [Theory]
    [InlineData("-++", "a", "a")]
    [InlineData("-.+ -+. .++", "a", "a")]
    [InlineData("-++ -++ +++", "a", "a")]
    [InlineData("--++", "ab", "ab")]
    [InlineData("?++", "", "")]
    [InlineData("-++ +++", "", "")]
    [InlineData("--- --- +++", "", "")]
    [InlineData("-..", "a", "")]
    [InlineData("--+", "ab", "")]
    public void Decide_Votes_NamesAndEvicts(string callers, string unreachable, string evicted)
    {
        var votes = callers.Split(' ');
        var takers = Enumerable.Range(0, votes[0].Length).Select(Session).ToHashSet();

        var decided = ReachabilityPolicy.Decide(votes.Select(Outcomes), takers);

        string.Concat(decided.Keys.Select(session => session.Instance)).ShouldBe(unreachable);
        string.Concat(decided.Where(one => one.Value.IsEvicted).Select(one => one.Key.Instance)).ShouldBe(evicted);
    }

    [Fact]
    public void Decide_EveryOtherInstanceIsCordoned_EvictsNobody() =>
        ReachabilityPolicy.Decide([Outcomes("-++")], new HashSet<SessionRef> { Session(0) })
            .ShouldHaveSingleItem().Value.ShouldBe(new UnreachableInstance(1, 0, IsEvicted: false));

    private static SessionRef Session(int index) => new(new InstanceId($"{(char)('a' + index)}"), new SessionId(index + 1));

    private static Dictionary<SessionRef, ProbeOutcome> Outcomes(string caller) =>
        caller.Index().Where(probe => probe.Item != '.').ToDictionary(
            probe => Session(probe.Index), probe => (ProbeOutcome)"+?-".IndexOf(probe.Item));
}
