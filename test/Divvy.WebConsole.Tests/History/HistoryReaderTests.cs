using Divvy.Coordination.History;
using Divvy.Coordination.History.Series;
using Divvy.Coordination.History.Views;
using Divvy.Coordination.Layout;
using Divvy.Coordination.Mirror;
using Divvy.Coordination.Safety;
using Divvy.Core.Assignment;
using Divvy.Rpc.Sharding;
using Divvy.TestKit;
using Divvy.WebConsole.Boards;
using Divvy.WebConsole.Tests.Clusters;
using static Divvy.Coordination.Tests.History.Reports;

namespace Divvy.WebConsole.Tests.History;

/// <summary>A history in virtual time. Instance a has shards 0 and 1, and b has shard 2.</summary>
public sealed class HistoryReaderTests
{
    private static readonly DateTimeOffset Start = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);

    private readonly ManualTimeProvider time = new(Start);
    private readonly ClusterHistory history;
    private NamespaceSnapshot space = Snapshots.Of("aab", "abc");

    public HistoryReaderTests() => history = new(
        () => StoreSnapshot.Empty with { Namespaces = StoreSnapshot.Empty.Namespaces.Add(Space, space) }, TimeSpan.FromSeconds(4), time);

    private HistoryView View => new HistoryReader(history).Read(space);

    [Fact]
    public void Read_AfterACrash_SaysWhenWhoWhichShardsHowLongAndHowManyFailed()
    {
        Pass(10, second => From("a", second, Of(50)));
        Pass(6, second => From("", second, Of(0, unanswered: 7)));
        End('a');
        View.Gone.ShouldHaveSingleItem().IsRecovered.ShouldBeFalse();
        Give("0", 'b');
        Give("1", 'c', ShardPhase.Activating);
        Pass(2);
        Give("1", 'c');
        Pass(60, second => From("b", second, Of(50, errors: second > 30 ? 1u : 0)));

        var gone = View.Gone.ShouldHaveSingleItem();
        (gone.Id, gone.How, gone.Time, gone.IsRecovered).ShouldBe(("a", "lost", Start.AddSeconds(10), true));
        new HistoryReader(history).ShardsOf(gone).Select(shard => (shard.Id, shard.NextOwner, shard.UnavailableMs))
            .ShouldBe([("0", "b", 6_000), ("1", "c", 8_000)]);
        View.Marks.Select(mark => mark.Text).ShouldContain("instance a was lost; 2 shards unavailable for 8 s; failed requests: 42");
        View.Marks.Select(mark => mark.Text).ShouldContain("2 shards changed owner");
        Pass(86_400);
        history.Prune();
        View.Marks.ShouldBeEmpty();
    }

    [Fact]
    public void Read_AfterADrain_SaysThatTheInstanceStoppedAndWhereItsShardsWent()
    {
        Change(space.With('a', OperatorStatus.Draining));
        Give("0", 'b');
        Give("1", 'b');
        View.Gone.ShouldBeEmpty();
        End('a');
        var gone = View.Gone.ShouldHaveSingleItem();
        (gone.How, gone.ShardsReleased, gone.ShardsLost, gone.UnavailableMs, gone.Destinations["b"]).ShouldBe(("stopped", 2, 0, 0, 2));
    }

    [Fact]
    public void Read_SessionClosedWithoutADrain_IsNoCrash()
    {
        history.NoteClosed(Space, Snapshots.Session('b'));
        End('b');
        View.Marks.ShouldHaveSingleItem().Text.ShouldBe("instance b stopped; 1 shard unavailable for 0 s so far");
    }

    [Fact]
    public void Read_StartsOfInstances_TellsRestartsFromNewVersions()
    {
        foreach (var (index, (instance, version)) in new[] { ("a", "1.0"), ("a", "1.0"), ("x7k", "2.0"), ("a", "2.0") }.Index())
        {
            Pass(5);
            history.Receive(new(From(instance, 0, Of(0))) { Reporter = (ulong)index, Version = version });
        }
        View.Marks.Reverse().Select(mark => $"{mark.Kind}: {mark.Text}").ShouldBe(
        [
            "start: instance a started (1.0)",
            "restart: instance a restarted (1.0)",
            "version: instance x7k started with version 2.0 instead of 1.0",
            "version: instance a restarted with version 2.0 instead of 1.0",
        ]);
    }

    [Fact]
    public void Read_MembersThatWereAway_AreLostUnlessTheirServerStopped()
    {
        history.Mark("", MarkKind.ServerStopped, "1", "server-2", "n2");
        foreach (var kind in new[] { MarkKind.MemberLost, MarkKind.MemberBack, MarkKind.MemberLost, MarkKind.MemberBack })
        {
            Pass(10);
            history.Mark("", kind, $"{time.Elapsed}", "n2", "server-1");
        }
        View.LostMembers.ShouldBe([new("n2", Start.AddSeconds(30), Start.AddSeconds(40))]);
        View.Marks.Select(mark => mark.Kind).ShouldBe(["back", "lost", "stopped"]);
    }

    [Fact]
    public void Chart_OfSecondsWithoutReports_HasGapsButNotForIdleSeconds()
    {
        Pass(2, second => From("a", second, Of(0)));
        Pass(2);
        Pass(60, second => From("a", second, Of(5)));
        var period = new Period("5m", history.Now - 64, history.Now, null);
        var json = new HistoryCharts(history, period, View.Marks).Traffic(new(Space, SeriesKind.Namespace)).Requests.Json;
        json.ShouldContain("\"series\":[[0,0,null,null,5,");
        json.ShouldContain("\"gaps\":[1800000002000,1800000003000],\"marks\":[{\"time\":1800000000000,\"kind\":\"start\"");
    }

    [Fact]
    public void FindFailing_FivePercentOfOneShard_IsNamedWithinFiveSecondsAndEndsAfterwards()
    {
        Pass(60, second => From("a", second, Of(9_000), Of(20, shard: "1")));
        Pass(2, second => From("a", second, Of(9_000, errors: 1), Of(20, errors: 1, shard: "1")));
        View.Failing.ShouldBeEmpty();
        Pass(3, second => From("a", second, Of(9_000, errors: 1), Of(20, errors: 1, shard: "1")));
        var verdict = FailureVerdict.Add(new(DeployVerdict.Yes, "Safe", []), View.Failing.Select(one => (Space, one)));
        (verdict.Answer, verdict.Sentence).ShouldBe(("yes", "Safe to deploy, but 2.5% of the requests to shard 1 at a in game fail."));
        Pass(15, second => From("a", second, Of(9_000), Of(20, shard: "1")));
        View.Failing.ShouldBeEmpty();
    }

    [Fact]
    public void FindFailing_ErrorsSpreadOverAllShards_NamesTheInstance()
    {
        Pass(3, second => From("b", second, Of(100, errors: 10)));
        View.Failing.ShouldHaveSingleItem().Describe(Space).ShouldBe("10% of the requests at b in game fail");
    }

    [Fact]
    public void Colours_WhileInstancesComeAndGo_StayAndDiffer()
    {
        var colours = new InstanceColours(() => space);
        int[] before = [colours.Of("c"), colours.Of("b"), colours.Of("a")];
        space = Snapshots.Of("bc", "Abc");
        new[] { colours.Of("c"), colours.Of("b"), colours.Of("a") }.ShouldBe(before);
        before.Append(colours.Of("A")).ShouldBeUnique();
    }

    [Theory]
    [InlineData(null, null, -302, -2)]
    [InlineData("a week", "yesterday", -302, -2)]
    [InlineData("5m", "1799999000", -1_150, -850)]
    [InlineData("1d", null, -5_002, -2)]
    [InlineData("5m", "99999999999999", -302, -2)]
    public void Period_OfAnAddress_LiesWithinTheHistory(string? span, string? at, int from, int to)
    {
        var now = Start.ToUnixTimeSeconds();
        var period = Period.Of(span, at, now - 5_000, now);
        (period.From - now, period.To - now).ShouldBe((from, to));
    }

    private void Pass(int seconds, Func<long, TrafficReport>? report = null)
    {
        for (var left = seconds; left > 0; left--)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            if (report is not null)
                history.Receive(report((long)time.Elapsed.TotalSeconds - 1));
        }
    }

    private void End(char instance) => Change(space with { Instances = space.Instances.Remove(Snapshots.Session(instance).Instance) });

    private void Give(string shard, char owner, ShardPhase phase = ShardPhase.Stable) =>
        Change(space.With(shard, record => record with { Owner = Snapshots.Session(owner), Phase = phase }));

    private void Change(NamespaceSnapshot after)
    {
        var before = space;
        history.Observe(new NamespaceDelta(
            before,
            space = after,
            [.. after.Shards.Where(one => before.Shards[one.Key] != one.Value).Select(one => new ShardChange(one.Key, before.Shards[one.Key], one.Value))],
            [.. before.Instances.Values.Except(after.Instances.Values).Select(one => new InstanceChange(one, null))]));
    }
}
