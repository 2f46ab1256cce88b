using Divvy.Node.Clustering;
using Divvy.TestKit.Scenarios;

namespace Divvy.Node.Tests.Clustering;

public sealed class BootstrapTests
{
    private static readonly ScenarioFolder folder = new("Clustering/testdata");

    public static TheoryData<string> Scenarios => [.. folder.Names];

    [Theory, MemberData(nameof(Scenarios))]
    public void Scenario_HappensAsWritten(string name)
    {
        var (nodes, disks) = (new Dictionary<string, NodeCard>(), 0);

        var (written, happened) = folder.Run(name, line =>
        {
            var words = line.Split(' ');
            if (words[0] == "boot")
            {
                nodes[words[1]] = Card(++disks, long.Parse(words[2])) with { Name = words[1] };
                return [];
            }

            var (self, seen) = (nodes[words[1]], words[1..].Order().Select(word => nodes[word]).ToList());
            var electorate = new Electorate(3, 0, seen.FindAll(card => card.Name != "node-d"));
            var (record, reason) = Bootstrap.Decide(self, electorate, Bootstrap.Patience);
            nodes[self.Name] = self with { Record = record };
            var ages = string.Join(", ", seen.Select(card => $"{card.Name} {card.BootMs}"));
            return [$"{self.Name} sees {ages}; oldest {Bootstrap.OldestOf(seen).Name}: {reason}"];
        });

        happened.ShouldBe(written);
    }

    /// <summary>Nobody hears of the founder's cluster here, so the pledges alone keep a second from being.</summary>
    [Fact]
    public void Decide_PartialAndOldViewsAndRestarts_ExactlyOneFounds()
    {
        for (var seed = 0; seed < 3_000; seed++)
        {
            var dice = new Random(seed);
            var pasts = Enumerable.Range(1, dice.Next(2, 6)).Select(disk => new List<NodeCard> { Card(disk, 0) }).ToList();
            for (var step = 0; step < 160; step++)
            {
                var isCalm = step >= 100;
                var own = pasts[isCalm ? step % pasts.Count : dice.Next(pasts.Count)];
                var self = !isCalm && dice.Next(5) == 0 ? own[^1] with { BootMs = dice.Next(9) } : own[^1];
                var seen = pasts.Where(past => past != own && (isCalm || dice.Next(2) == 0))
                    .Select(past => isCalm || dice.Next(3) > 0 ? past[^1] : past[dice.Next(past.Count)]);
                var all = new Electorate(pasts.Count, 0, [self, .. seen]);
                // A discovery that lists only those who answer.
                if (seed % 2 == 0)
                    all = all with { Listed = all.Cards.Count, Expected = all.Quorum };
                if (!self.Record.Founds)
                    own.Add(self with { Record = Bootstrap.Decide(self, all, Bootstrap.Patience).Record });
            }

            pasts.Count(past => past[^1].Record.Founds).ShouldBe(1, $"seed {seed}");
        }
    }

    /// <summary>The restored node has not opened its store, so it shows no cluster and no vote.</summary>
    [Fact]
    public void Decide_RestoredNodeResponds_NobodyFounds() => CountSeedsWithFounder(responds: true, expectsAll: false).ShouldBe(0);

    [Fact]
    public void Decide_RestoredNodeIsSilent_NobodyFoundsIfAllNodesAreExpected()
    {
        CountSeedsWithFounder(responds: false, expectsAll: true).ShouldBe(0);
        CountSeedsWithFounder(responds: false, expectsAll: false).ShouldBeGreaterThan(0, "it looks like a first start");
    }

    [Theory]
    [InlineData(3, 0, 3, 0, true), InlineData(3, 0, 2, 9, false), InlineData(3, 0, 2, 10, true)]
    [InlineData(4, 0, 2, 99, false), InlineData(3, 3, 2, 99, false), InlineData(1, 3, 1, 99, false)]
    [InlineData(1, 0, 1, 1, false), InlineData(1, 0, 1, 2, true)]
    public void Decide_TheOldest_StandsWithAQuorumAfterItsPatience(int listed, int expect, int answer, int seconds, bool stands)
    {
        var all = new Electorate(listed, expect, [.. Enumerable.Range(1, answer).Select(disk => Card(disk, disk))]);

        (Bootstrap.Decide(all.Cards[0], all, TimeSpan.FromSeconds(seconds)).Record.Pledge is not null).ShouldBe(stands);
    }

    [Theory, InlineData(7, 2), InlineData(3, 4), InlineData(0, 6)]
    public void Electorate_ThreeOfTenWithDisks_CountsOnlySilentMemberlessNodes(int responding, int quorum)
    {
        var cards = Enumerable.Range(1, 3 + responding).Select(disk => Card(disk, 0) with { NeverMember = disk > 3 });

        var all = Electorate.Of(10, 0, [.. cards]);

        (all.Quorum, all.Cards.Count).ShouldBe((quorum, 3));
    }

    [Fact]
    public void FindNamesake_TwoOfOneName_TheMemberOrElseTheOlderKeepsIt()
    {
        var (older, younger) = (Card(1, 1), Card(2, 2) with { Name = "n1" });

        Bootstrap.FindNamesake(younger, [older, younger]).ShouldBe(older);
        Bootstrap.FindNamesake(older, [older, younger with { Phase = NodePhase.Starting }]).ShouldBeNull();
        Bootstrap.FindNamesake(older, [younger with { Record = younger.Record with { Cluster = 1 } }]).ShouldNotBeNull();
    }

    internal static NodeCard Card(int disk, long bootMs) =>
        new($"n{disk}", $"n{disk}:7400", bootMs, new NodeRecord("game", (ulong)disk)) { Phase = NodePhase.Seeking };

    private static int CountSeedsWithFounder(bool responds, bool expectsAll) => Enumerable.Range(0, 1_000).Count(seed =>
    {
        var dice = new Random(seed);
        var restored = Card(9, dice.Next(9)) with { Phase = NodePhase.Starting };
        var empty = Enumerable.Range(1, dice.Next(1, 7)).Select(disk => Card(disk, dice.Next(9))).ToList();
        var count = empty.Count + 1;
        for (var step = 0; step < 100; step++)
        {
            var own = dice.Next(empty.Count);
            var seen = empty.Where((_, index) => index == own || dice.Next(4) > 0).ToList();
            if (responds || dice.Next(4) == 0)
                seen.Insert(dice.Next(seen.Count + 1), restored);
            // Every other discovery lists only those who answer.
            var all = new Electorate(seed % 2 == 0 ? seen.Count : count, expectsAll ? count : (count / 2) + 1, seen);
            empty[own] = empty[own] with { Record = Bootstrap.Decide(empty[own], all, Bootstrap.Patience).Record };
        }

        return empty.Exists(card => card.Record.Founds);
    });
}
