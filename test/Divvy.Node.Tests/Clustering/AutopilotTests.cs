using Divvy.Node.Clustering;

namespace Divvy.Node.Tests.Clustering;

public sealed class AutopilotTests
{
    /// <summary>A letter a node, the leader first. Voters: V well, D dead, G going, M moved, E back with an empty disk,
    /// Q stopping. Learners: the same in lower case, and s starting. +: a newcomer. *: a memberless node. Only these and
    /// the learners n are of a version that can run without a member.</summary>
    [Theory]
    [InlineData("V++", 0, "Add n2, Promote n2, Add n3, Promote n3")]
    [InlineData("VVVV+++", 0, "Add n5, Promote n5, Add n6, Add n7")]
    [InlineData("VVVVVvvvvvvvvvv+", 0, "")]
    [InlineData("VVVVVVV", 0, "Demote n2, Demote n3")]
    [InlineData("VVs", 99, "")]
    [InlineData("VVVDDvv", 1, "")]
    [InlineData("VVVDDvv", 2, "Demote n4, Promote n6, Demote n5, Promote n7")]
    [InlineData("VVVVQv", 2, "Demote n5, Promote n6")]
    [InlineData("VVVVSv", 2, "Demote n5, Promote n6")]
    [InlineData("VVVVD", 29, "")]
    [InlineData("VVVDD", 2, "Demote n4, Demote n5")]
    [InlineData("VVQ", 29, "")]
    [InlineData("VQ", 1, "")]
    [InlineData("VQ", 2, "Demote n2")]
    [InlineData("VQD", 2, "Demote n3, Demote n2")]
    [InlineData("QVD", 2, "Demote n3, MakeLeader n2")]
    [InlineData("QDQv", 2, "Promote n4, Demote n2, Demote n3, MakeLeader n4")]
    [InlineData("QQQ", 29, "")]
    [InlineData("Vq", 29, "")]
    [InlineData("VVVVVvvvvvvvvvd+", 2, "Remove n15, Add n16")]
    [InlineData("VVVDDvv", 30, "Remove n4, Promote n6, Remove n5, Promote n7")]
    [InlineData("VVD", 99, "")]
    [InlineData("VVD+", 99, "Add n4, Promote n4, Remove n3")]
    [InlineData("VVVd", 30, "Remove n4")]
    [InlineData("VVDDDd", 99, "")]
    [InlineData("VVE", 1, "")]
    [InlineData("VVE", 2, "Remove n3, Add n3, Promote n3")]
    [InlineData("VVG", 0, "Remove n3")]
    [InlineData("VDG", 0, "")]
    [InlineData("VDG", 2, "Demote n2, Remove n3")]
    [InlineData("GDV", 0, "MakeLeader n3")]
    [InlineData("G", 0, "")]
    [InlineData("VVM", 99, "Relocate n3")]
    [InlineData("VVVVVvvvvvvvvvv*", 99, "")]
    [InlineData("VVVVVvvvvvvvvvd*", 29, "")]
    [InlineData("VVVVVvvvvvvvvvd**", 30, "Remove n15, Add n16")]
    [InlineData("VVVVV*+", 0, "Add n7", 5)]
    [InlineData("VVVVS*", 29, "", 5)]
    [InlineData("VVVVD*", 1, "", 5)]
    [InlineData("VVVVD**", 2, "Add n6, Demote n5, Promote n6, Remove n5", 5)]
    [InlineData("QQQQQ*", 2, "Add n6, Demote n2, Promote n6, Demote n3, Demote n4, Demote n5, MakeLeader n6", 5)]
    [InlineData("VVVVVnnn", 0, "Remove n6, Remove n7", 6)]
    [InlineData("VVVVVnd", 2, "Remove n7", 6)]
    [InlineData("VVVVVvv", 99, "", 5)]
    public void Steps_TakenOneByOne_AreThese(string nodes, int seconds, string expected, int limit = 15) =>
        StepsOf(nodes, "", seconds, limit).ShouldBe(expected);

    /// <summary>The second text has each node's zone; a dot is none.</summary>
    [Theory]
    [InlineData("VVVvvv", "aabbcc", 0, "Promote n5, Promote n4")]
    [InlineData("VVVVVv", "aabbcc", 99, "")]
    [InlineData("VVVVVv", "aaabbc", 0, "Promote n6, Demote n2")]
    [InlineData("VVVVVvvvv", "aaaaabbcc", 0, "Promote n6, Demote n2, Promote n8, Demote n3, Promote n7, Demote n4")]
    [InlineData("VVVVVV", "aaabbc", 0, "Demote n2")]
    [InlineData("VVVVVv", "aaaabb", 0, "Promote n6, Demote n2")]
    [InlineData("VVVVVv", "aaabbb", 99, "")]
    [InlineData("VVVV", "aabc", 0, "Demote n2")]
    [InlineData("VVVVV", "aaabc", 0, "Demote n2, Demote n3")]
    [InlineData("VVVv", "aabc", 0, "Promote n4, Demote n2")]
    [InlineData("VVVvv", "abcab", 0, "Promote n4, Promote n5")]
    [InlineData("VVVV", "abcd", 99, "")]
    [InlineData("VDVvv", "aabca", 2, "Promote n4, Demote n2")]
    [InlineData("VQVv", "abca", 1, "")]
    [InlineData("VVVVQ", "abbca", 29, "")]
    [InlineData("VVVVSv", "aaabbc", 1, "")]
    [InlineData("VVVVVs", "aaabbc", 99, "")]
    [InlineData("VVVVVv", "aaa.bc", 99, "")]
    [InlineData("VVVVVV", "......", 99, "Demote n2")]
    [InlineData("VVVVDvv", "aabbcac", 2, "Demote n5, Promote n7")]
    [InlineData("NNNNN*", "aaabbc", 0, "Add n6, Promote n6, Demote n2, Remove n2", 5)]
    [InlineData("NNNNN*", "aabbcc", 99, "", 5)]
    [InlineData("NNNNNnn", "aabbcca", 0, "Remove n7", 6)]
    public void Steps_InZones_SpreadTheVoters(string nodes, string zones, int seconds, string expected, int limit = 15) =>
        StepsOf(nodes, zones, seconds, limit).ShouldBe(expected);

    [Theory]
    [InlineData(1, 0, 2)]
    [InlineData(1, 2, 0)]
    public void Steps_AfterMembersSwappedAddresses_RecordTheNewOnesWithoutAConflict(params int[] places)
    {
        var (members, cards) = Cluster("VVV");
        cards = [.. cards.Select((card, index) => card with { Address = members[places[index]].Address })];
        var pilot = new Autopilot(1, TimeSpan.FromSeconds(30));

        for (var round = 0; round < 5; round++)
        {
            pilot.Observe(members, cards, TimeSpan.Zero);
            if (pilot.Steps().FirstOrDefault() is not { } step)
                break;
            members.Select(member => member.Address).ShouldNotContain(step.Member.Address, "the store rejects that");
            NodeAddress.IsOne(step.Member.Address).ShouldBeTrue();
            members = [.. members.Select(member => member.Id == step.Member.Id ? step.Member : member)];
        }

        members.Select(member => member.Address).ShouldBe(cards.Select(card => card.Address));
    }

    [Fact]
    public void Steps_JustAfterAVoterFellSilent_StillCountItsZone()
    {
        var (members, cards) = Cluster("VVvV", "abac");
        var pilot = new Autopilot(1, TimeSpan.FromSeconds(30));

        pilot.Observe(members, cards, TimeSpan.Zero);
        pilot.Observe(members, cards[..3], TimeSpan.FromSeconds(1));

        pilot.Steps().ShouldBeEmpty();
    }

    [Theory]
    [InlineData("vVV", "", true)]
    [InlineData("VVv", "", false)]
    [InlineData("vVVVVV", "", false)]
    [InlineData("vVVV", "aabc", false)]
    public void AwaitsVote_OnlyALearnerWhileAVoteIsVacant(string nodes, string zones, bool expected)
    {
        var (members, cards) = Cluster(nodes, zones);
        var pilot = new Autopilot(1, TimeSpan.FromSeconds(30));

        pilot.Observe(members, cards, TimeSpan.Zero);

        pilot.AwaitsVote.ShouldBe(expected);
    }

    [Theory]
    [InlineData("QVV", 0, true)]
    [InlineData("QQQ", 0, true)]
    [InlineData("QQQ*", 9, false)]
    [InlineData("QDD", 0, true)]
    [InlineData("QVDDD", 0, true)]
    [InlineData("QV", 9, false)]
    [InlineData("QVD", 9, false)]
    [InlineData("QQV", 9, false)]
    [InlineData("Qs", 9, false)]
    [InlineData("qVV", 0, true)]
    [InlineData("qV", 1, false)]
    [InlineData("qV", 2, true)]
    public void MayStop_OfTheFirstNode_IsThis(string nodes, int seconds, bool expected)
    {
        var (members, cards) = Cluster(nodes);
        var pilot = new Autopilot(1, TimeSpan.FromSeconds(30));

        pilot.Observe(members, cards, TimeSpan.Zero);
        pilot.Observe(members, cards, TimeSpan.FromSeconds(seconds));

        pilot.MayStop.ShouldBe(expected);
    }

    [Theory]
    [InlineData("VVQ", "VQD", 3, true)]
    [InlineData("VVD", "VQD", 3, true)]
    [InlineData("VVVQQ", "VVVDD", 5, true)]
    [InlineData("VVV", "VQD", 3, false)]
    [InlineData("VVVVV", "VVVDD", 5, false)]
    [InlineData("VVVQQ", "VVVDD", 3, false)]
    [InlineData("VVVVQv", "VVVVDv", 6, false)]
    [InlineData("VV", "VQ", 2, false)]
    public void Steps_WithAFixedList_KeepOnlyTheVotesOfNodesThatStopped(string before, string after, int listed, bool keeps)
    {
        var pilot = new Autopilot(1, TimeSpan.FromSeconds(30));

        foreach (var (minute, nodes) in new[] { before, after, after }.Index())
        {
            var (members, cards) = Cluster(nodes);
            pilot.Observe(members, cards.ConvertAll(card => card with { Peers = new(listed, 1) }), TimeSpan.FromMinutes(minute));
        }

        pilot.Steps().Any().ShouldBe(!keeps);
    }

    [Theory]
    [InlineData(3, true)]
    [InlineData(1, false)]
    public void MayStop_WhenTheRemainingNodeHasAShorterList_WaitsToGiveUpItsVote(int listedThere, bool expected)
    {
        var (members, cards) = Cluster("QVD");
        var pilot = new Autopilot(1, TimeSpan.FromSeconds(30));

        pilot.Observe(members, [cards[0] with { Peers = new(3, 1) }, cards[1] with { Peers = new(listedThere, 1) }], TimeSpan.Zero);

        pilot.MayStop.ShouldBe(expected);
        pilot.KeptVotesEndQuorum.ShouldBe(expected);
    }

    [Fact]
    public void Steps_AfterItWasCutOffItself_CountsSilenceAnew()
    {
        var (members, cards) = Cluster("VVVVD");
        var pilot = new Autopilot(1, TimeSpan.FromSeconds(30));

        pilot.Observe(members, cards[..1], TimeSpan.Zero);
        pilot.Observe(members, cards, TimeSpan.FromSeconds(99));

        pilot.Steps().ShouldBeEmpty();
    }

    [Theory]
    [InlineData("VVV", true)]
    [InlineData("VVVVVv", true)]
    [InlineData("VVv", false)]
    [InlineData("VVD", false)]
    [InlineData("VVQ", false)]
    [InlineData("VVS", false)]
    [InlineData("VVM", false)]
    [InlineData("VVV*", false)]
    public void IsSettled_OnlyWhileNoNodeNeedsAnything(string nodes, bool isSettled)
    {
        var (members, cards) = Cluster(nodes);
        var pilot = new Autopilot(1, TimeSpan.FromSeconds(30), memberLimit: members.Count);
        pilot.Observe(members, cards, TimeSpan.Zero);
        pilot.IsSettled(members).ShouldBeFalse("they do not reach the leader");

        pilot.Observe(members, cards.ConvertAll(card => card with { Serves = true }), TimeSpan.Zero);

        (pilot.IsSettled(members), pilot.IsSettled(members[1..])).ShouldBe((isSettled, false));
    }

    [Theory]
    [InlineData("VVVVD", 30, "n1 n2 n3 n4")]
    [InlineData("VVVDDv", 2, "n1 n2 n3")]
    [InlineData("VVG", 0, "n1 n2")]
    [InlineData("VVVd", 30, "")]
    [InlineData("VVVv", 0, "")]
    public void VotersToConfirm_AreThoseThatRemainWhenAVoteIsTaken(string nodes, int seconds, string expected)
    {
        var (members, cards) = Cluster(nodes);
        var pilot = new Autopilot(1, TimeSpan.FromSeconds(30));
        pilot.Observe(members, cards, TimeSpan.Zero);
        pilot.Observe(members, cards, TimeSpan.FromSeconds(seconds));

        string.Join(' ', pilot.VotersToConfirm(pilot.Steps().First()).Select(voter => voter.Name)).ShouldBe(expected);
    }

    private static string StepsOf(string nodes, string zones, int seconds, int limit)
    {
        var (members, cards) = Cluster(nodes, zones);
        var pilot = new Autopilot(1, TimeSpan.FromSeconds(30), limit);
        List<PilotStep> taken = [];
        pilot.Observe(members, cards, TimeSpan.Zero);

        while (taken is not [.., { Action: PilotAction.MakeLeader }] && taken.Count < 20)
        {
            pilot.Observe(members, cards, TimeSpan.FromSeconds(seconds));
            if (pilot.Steps().FirstOrDefault() is not { } step)
                break;
            taken.Add(step);
            members.RemoveAll(member => member.Id == step.Member.Id);
            if (step.Action != PilotAction.Remove)
                members.Add(step.Member with { IsVoter = step.Action is not (PilotAction.Add or PilotAction.Demote) });
            cards = cards.ConvertAll(card => card.Id == step.Member.Id && step.Action == PilotAction.Add ? card with { Phase = NodePhase.Ready } : card);
        }

        return string.Join(", ", taken.Select(step => $"{step.Action} {step.Member.Name}"));
    }

    private static (List<ClusterMember> Members, List<NodeCard> Cards) Cluster(string nodes, string zones = "")
    {
        var (members, cards) = (new List<ClusterMember>(), new List<NodeCard>());
        foreach (var (index, letter) in nodes.Index())
        {
            var card = BootstrapTests.Card(index + 1, 0) with { Zone = zones.Length == 0 || zones[index] == '.' ? null : $"{zones[index]}" };
            if (char.IsLetter(letter))
                members.Add(new ClusterMember(card.Id, card.Name, card.Address, char.IsUpper(letter)));
            cards.AddRange(char.ToUpperInvariant(letter) switch
            {
                'V' => [card with { Phase = NodePhase.Ready }],
                'Q' => [card with { Phase = NodePhase.Ready, Stops = true }],
                'G' => [card with { Phase = NodePhase.Leaving }],
                'S' => [card with { Phase = NodePhase.Starting }],
                'M' => [card with { Phase = NodePhase.Ready, Address = "elsewhere:1" }],
                'E' => [card with { Record = new NodeRecord("game", 99) }],
                'N' => [card with { Phase = NodePhase.Ready, MaxMembers = 15 }],
                '+' => [card],
                '*' => [card with { MaxMembers = 15, Via = "n1:1" }],
                _ => Array.Empty<NodeCard>(),
            });
        }

        return (members, cards);
    }
}
