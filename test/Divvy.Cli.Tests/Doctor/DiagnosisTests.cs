using Divvy.Client.Etcd;
using Divvy.Coordination.Doctor;
using Divvy.Coordination.Safety;
using Divvy.Core.Keys;
using Divvy.Ownership.Layout;
using Divvy.Rpc;
using Divvy.Store.Metrics;

namespace Divvy.Cli.Tests.Doctor;

/// <summary>The thresholds, from both sides.</summary>
public sealed class DiagnosisTests
{
    private static readonly DoctorFacts Empty = new(new StoreFacts());

    [Theory]
    [InlineData(0, 0, "skipped")]
    [InlineData(1, 1, "note")]
    [InlineData(2, 1, "problem")]
    [InlineData(3, 1, "ok")]
    [InlineData(4, 0, "problem")]
    public void Voters_WithoutLearners_MustBeOdd(int voters, int learners, string expected)
    {
        var members = Enumerable.Range(0, voters + learners).Select(n => new MemberInfo((ulong)n, $"n{n}", [], [], n >= voters));

        Check(new(new StoreFacts { Members = [.. members] }), "voters").ShouldBe(expected);
    }

    [Theory]
    [InlineData(2, 0, "problem")]
    [InlineData(3, 0, "ok")]
    [InlineData(3, 1, "problem")]
    [InlineData(5, 1, "ok")]
    [InlineData(5, 2, "problem")]
    public void Redundancy_NeedsAQuorum_AfterOneMoreLoss(int voters, int absent, string expected)
    {
        var members = Enumerable.Range(0, voters).Select(n => new MemberInfo((ulong)n, $"n{n}", [], [], false)).ToList();
        var store = new StoreFacts { Members = members, Absent = [.. members.Take(absent).Select(member => member.Name)] };

        ProductionChecks.Of(new(store)).Single(result => result.Check == "redundancy").Status.ShouldBe(expected);
    }

    [Fact]
    public void Redundancy_OfNodesWithoutAListOfPeers_HasANote()
    {
        var members = Enumerable.Range(0, 3).Select(n => new MemberInfo((ulong)n, $"n{n}", [], [], false));
        var state = new StateFacts("game", null!, new(null!, [], null), default) { Omissions = [("n1", [Omissions.NoListOfPeers]), ("n2", [])] };

        var results = ProductionChecks.Of(new(new StoreFacts { Members = [.. members] }) { States = [state] });

        var note = results.Single(result => result.Check == "redundancy");
        (note.Status, note.Where).ShouldBe(("note", "n1"));
    }

    [Theory]
    [InlineData(64, 32, 3, "ok")]
    [InlineData(64, 33, 0, "problem")]
    [InlineData(64, 4, 4, "problem")]
    [InlineData(3, 2, 2, "ok")]
    [InlineData(2, 2, 2, "skipped")]
    [InlineData(1_000_000, 400_000, 49_999, "ok")]
    public void Disks_WithSomeSlowSyncs_AreSlowOnlyIfThatLasts(long all, long slow, long stalled, string expected) =>
        Check(Empty with { Members = [new("1", 0, 100, new(all, slow, stalled))] }, "disks").ShouldBe(expected);

    [Fact]
    public void Disks_ThatHangOrAreMissing_DoNotPass()
    {
        Check(new(new StoreFacts { DiskProblems = ["on member n1, the disk does not respond"] }), "disks").ShouldBe("problem");
        Check(Empty with { Members = [new("1", 0, 100)] }, "disks").ShouldBe("note");
    }

    [Fact]
    public void Disks_AfterALongUptime_AreJudgedByTheirLastSyncs()
    {
        var metrics = new WalMetrics();

        Sync(100_000, 32).ShouldBe(new SyncCounts(64, 0, 0));
        Sync(40, 513).ShouldBe(new SyncCounts(64, 40, 40));
        Sync(64, 1).ShouldBe(new SyncCounts(64, 0, 0));

        SyncCounts Sync(int times, int milliseconds)
        {
            for (var n = 0; n < times; n++)
                metrics.Synced(TimeSpan.FromMilliseconds(milliseconds));
            return SyncCounts.Of(metrics.GetRecentSyncs());
        }
    }

    [Theory]
    [InlineData(799, 1000, true, null, "ok")]
    [InlineData(800, 1000, false, null, "problem")]
    [InlineData(399, 1000, true, 500, "ok")]
    [InlineData(400, 1000, true, 500, "problem")]
    [InlineData(400, 1000, false, 500, "ok")]
    [InlineData(400, -1, true, null, "ok")]
    public void Quota_FromFourFifths_IsNear(long bytes, long quota, bool hasNamespace, int? valueLimit, string expected) => Check(
        Empty with
        {
            Members = [new("1", bytes, quota) { ValueLimitBytes = valueLimit }],
            Namespaces = hasNamespace ? [(new("game"), new())] : [],
        },
        "quota").ShouldBe(expected);

    /// <summary>The first server asks, and the report of the second has an offset between these bounds.</summary>
    [Theory]
    [InlineData(-900, 900, "ok")]
    [InlineData(1000, 1010, "ok")]
    [InlineData(1001, 1010, "problem")]
    [InlineData(-1010, -1001, "problem")]
    [InlineData(-10, 4000, "skipped")]
    [InlineData(-4000, 10, "skipped")]
    [InlineData(5000, 9000, "problem")]
    public void Clocks_WithASlowResponse_AreBlamedOnlyIfTheyCertainlyDiffer(long least, long most, string expected) =>
        Check(Empty with { Servers = [Server("a", 0, 0), Server("b", least, most)] }, "clocks").ShouldBe(expected);

    [Fact]
    public void Clocks_TheAskingServersIsWrong_NamesThatServer()
    {
        var facts = Empty with { Servers = [Server("a", 0, 0), Server("b", 5000, 5010), Server("c", 5005, 5020)] };

        var result = Diagnosis.Of(facts).Where(one => one.Check == "clocks").ShouldHaveSingleItem();

        result.Where.ShouldBe("server a");
        result.Message.ShouldStartWith("Its clock is at least 5.0 s behind that of b.");
    }

    [Theory]
    [InlineData(NamespaceLayout.Fixed, 20, 5, "ok")]
    [InlineData(NamespaceLayout.Fixed, 20, 6, "problem")]
    [InlineData(NamespaceLayout.Fixed, 1, 1, "ok")]
    [InlineData(NamespaceLayout.Ranges, 2, 6, "ok")]
    [InlineData(NamespaceLayout.Listed, 2, 6, "ok")]
    public void Shards_OfAFixedLayout_MustBeFourPerInstance(NamespaceLayout layout, int shards, int instances, string expected) => Check(
        Empty with { Namespaces = [(new("game") { Takers = instances }, new() { Layout = layout, Shards = shards })] },
        "shards").ShouldBe(expected);

    [Fact]
    public void Versions_OfEtcdsMembers_MustBeEqual() => Check(
        Empty with { Members = [new("1", 0, 1) { EtcdVersion = "3.4.23" }, new("2", 0, 1) { EtcdVersion = "3.5.0" }] },
        "versions").ShouldBe("problem");

    [Fact]
    public void Zones_NoneIsSet_DoNotPassAsChecked() => Check(Empty with { Servers = [Server("a", 0, 0)] }, "zones").ShouldBe("note");

    [Fact]
    public void EtcdMetrics_WholeOrDamaged_GiveAReportOrNone()
    {
        string[] lines =
        [
            "etcd_server_id{server_id=\"8e9e\"} 1",
            "etcd_server_version{server_version=\"3.4.23\"} 1",
            "etcd_mvcc_db_total_size_in_bytes 20480",
            "etcd_server_quota_backend_bytes 2.147483648e+09",
            "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.032\"} 6",
            "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.512\"} 9",
            "etcd_disk_wal_fsync_duration_seconds_count 10",
        ];
        var page = string.Join('\n', lines);

        EtcdMetrics.Parse(page).ShouldBe(new("8e9e", 20480, 2L << 30, new(10, 4, 1)) { EtcdVersion = "3.4.23" });
        EtcdMetrics.Parse(page.Replace("20480", "NaN")).ShouldBeNull();
        lines.ShouldAllBe(line => EtcdMetrics.Parse(page.Replace(line, "")) == null);
    }

    [Theory]
    [InlineData(0, 100, 0, 1000, "note")]
    [InlineData(0, 101, 0, 1000, "problem")]
    [InlineData(0, 101, 0, -1, "note")]
    [InlineData(7, 600, 500, 1000, "ok")]
    [InlineData(7, 601, 500, 1000, "problem")]
    public void Compaction_OfEtcd_IsDueAtATenthOfItsQuota(long revision, long used, long baseline, long quota, string expected) =>
        Check(Empty with { IsOnEtcd = true, EtcdHistory = new(revision, used, quota) { BaselineBytes = baseline } }, "compaction").ShouldBe(expected);

    [Fact]
    public void Compaction_WithoutAMeasurement_IsSkippedOnlyOnEtcd()
    {
        Check(Empty, "compaction").ShouldBe("ok");
        Check(Empty with { IsOnEtcd = true }, "compaction").ShouldBe("skipped");
    }

    private static ServerSample Server(string id, long least, long most) => new(new(id, "1", default, []), least, most);

    private static string Check(DoctorFacts facts, string check) =>
        Diagnosis.Of(facts).Where(result => result.Check == check).ShouldHaveSingleItem().Status;
}
