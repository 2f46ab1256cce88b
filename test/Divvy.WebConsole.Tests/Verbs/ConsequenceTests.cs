using Divvy.Coordination.Admin;
using Divvy.Coordination.Layout;
using Divvy.Coordination.Mirror;
using Divvy.Core.Identity;
using Divvy.WebConsole.Tests.Clusters;
using Divvy.WebConsole.Verbs;

namespace Divvy.WebConsole.Tests.Verbs;

public sealed class ConsequenceTests
{
    private static readonly NamespaceSnapshot even = Snapshots.Of("aabbcc", "abc");

    [Fact]
    public void Drain_WithOthers_SaysWhoGetsHowMany()
    {
        var outlook = Foresee(even, new(Verb.Drain, "game", "a"));

        outlook.Lines.Take(4).ShouldBe(["2 shards will move.", "a: 2 → 0 shards", "b: 2 → 3 shards", "c: 2 → 3 shards"]);
        outlook.Warning.ShouldBeNull();
    }

    [Fact]
    public void DrainAndCordon_OfTheLastHealthyInstance_Warn()
    {
        Foresee(Snapshots.Of("aa", "a"), new(Verb.Drain, "game", "a")).Warning.ShouldStartWith("2 shards cannot be placed");
        Foresee(even.With('b', OperatorStatus.Cordoned), new(Verb.Cordon, "game", "a"), sick: "c").Warning.ShouldNotBeNull();
    }

    [Fact]
    public void Move_ThatCannotBeOrIsUnwise_SaysSo()
    {
        var move = new Order(Verb.Move, "game", "0").With("to", "b");

        Foresee(even, move).Obstacle.ShouldBeNull();
        Foresee(even, move.With("to", "")).Obstacle.ShouldBe("Choose an instance.");
        Foresee(even, move.With("to", "a")).Obstacle.ShouldEndWith("already.");
        Foresee(even.With('b', OperatorStatus.Cordoned), move).Obstacle.ShouldEndWith("uncordon it first.");
        Foresee(even.With("0", one => one with { Pin = new InstanceId("a") }), move).Obstacle.ShouldEndWith("unpin it first.");
        Foresee(even, move, sick: "b").Warning.ShouldEndWith("disk full");
    }

    [Fact]
    public void DeleteMergeAndApprove_WithoutTheirConditions_AreBlocked()
    {
        Foresee(even, new Order(Verb.Delete, "game").With("name", "gam")).Obstacle.ShouldNotBeNull();
        Foresee(even, new Order(Verb.Merge, "game", "1").With("with", "2")).Obstacle.ShouldEndWith("move one first.");
        Foresee(even, new(Verb.Approve, "game") { Moves = [new("0", 1, "a", "b", "")] }).Obstacle.ShouldEndWith("review it again.");
    }

    [Fact]
    public void Change_EverySettingOfTheApi_HasAFieldAndIsChecked()
    {
        foreach (var setting in AdminJson.Default.NamespaceChange.Properties)
            SettingFields.LabelOf(setting.Name).ShouldNotBeEmpty();
        Foresee(even, new Order(Verb.Change, "game").With("standbys", "1")).Lines.ShouldContain("The standbys of 6 shards change.");
        Should.Throw<AdminException>(() => Foresee(even, new Order(Verb.Change, "game").With("standbys", "1.5")));
    }

    private static Outlook Foresee(NamespaceSnapshot space, Order order, string sick = "") =>
        order.Verb.Foresee(new Scene(order, space, Snapshots.Sick(sick)));
}
