using Divvy.Node.Clustering;

namespace Divvy.Node.Tests.Clustering;

public sealed class RivalClustersTests
{
    private static readonly NodeCard one = Member(1);
    private static readonly NodeCard other = Member(2);

    [Fact]
    public void FindMutual_BothServeAndListEachOther_BothReportIt() => Meet(one, other, listsBack: true).ShouldBe((true, true));

    [Fact]
    public void FindMutual_OnlyOneListsTheOther_NeitherReportsIt() => Meet(one, other, listsBack: false).ShouldBe((false, false));

    [Fact]
    public void FindMutual_OldDirectoryWithoutAQuorum_NeitherReportsIt() =>
        Meet(one, other with { Serves = false }, listsBack: true).ShouldBe((false, false));

    [Fact]
    public void FindMutual_AnotherService_NeitherReportsIt() =>
        Meet(one, other with { Record = other.Record with { Service = "shop" } }, listsBack: true).ShouldBe((false, false));

    private static (bool, bool) Meet(NodeCard first, NodeCard second, bool listsBack)
    {
        NodeCard[] ofFirst = [Shown(second, listsBack ? [first] : [])];
        NodeCard[] ofSecond = listsBack ? [Shown(first, [second])] : [];
        return (RivalClusters.FindMutual(first.Record, ofFirst) is not null, RivalClusters.FindMutual(second.Record, ofSecond) is not null);

        static NodeCard Shown(NodeCard card, NodeCard[] listed) =>
            NodeJson.ReadCard(NodeJson.Write(card with { Rivals = RivalClusters.Among(card.Record, listed) }))!;
    }

    private static NodeCard Member(int cluster)
    {
        var card = BootstrapTests.Card(cluster, 0);
        return card with { Phase = NodePhase.Ready, Serves = true, Record = card.Record with { Cluster = (ulong)cluster } };
    }
}
