using System.Text;
using Divvy.Access.Roles;
using Divvy.Access.Users;
using Divvy.Client.Etcd;
using Divvy.Client.Hosting;
using Divvy.Commands.Output;
using Divvy.Coordination;
using Divvy.Coordination.Admin;
using Divvy.Coordination.Doctor;
using Divvy.Coordination.Layout;
using Divvy.Server.Addresses;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Divvy.TestKit.Etcd;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Divvy.Cli.Tests.Doctor;

/// <summary>Each finding, provoked on real servers.</summary>
[Trait("Category", "Slow")]
public sealed class DoctorCommandTests
{
    [Fact]
    public async Task ThreeServers_InThreeZones_AreHealthyUntilTheyStop()
    {
        await using var cluster = await DoctorCluster.StartAsync(3, options => (options.Zone, options.Namespace) = (options.Id, null));

        await cluster.ExpectHealthyAsync(3);
        cluster.Last.Results.Select(result => (result.Check, result.Status)).ShouldBe(Diagnosis.Checks.Select(check => (check, "ok")));
        await Task.WhenAll(cluster.Options.Select(options => Eventually.HoldsAsync(async () =>
            (await new CapturedConsole().RunAsync("doctor", "--server", $"{options.Http}")).ShouldBe(ExitCode.Ok))));
        var store = cluster.Connect();
        await Eventually.Until(async () => (await store.GetAsync(EtcdRange.Prefix("/"))).Count == 0, "the survey leaves no key");

        await cluster.StopAsync(2);
        await cluster.ExpectAsync(
            "problem store member n3: It cannot be reached. Start it",
            "skipped open-ports n3: No report within 5 s",
            "skipped roles n3",
            "problem zones cluster: Losing zone n1 would stop the store",
            "problem zones cluster: Losing zone n2",
            "skipped zones n3",
            "skipped versions n3",
            "skipped disks n3",
            "skipped quota n3",
            "skipped clocks n3");

        await cluster.StopAsync(1);
        await cluster.ExpectAsync(found => found[0].ShouldStartWith("problem store store: It does not respond"));
        cluster.Last.Results.Where(result => result.Status == "ok").Select(result => result.Check).Except(["voters", "compaction", "shards"]).ShouldBeEmpty();
    }

    [Fact]
    public async Task ThreeNodes_WithDefaultsAndOneAdminPort_AreHealthy()
    {
        await using var cluster = new DoctorCluster { Flags = ["--server", $"127.0.0.1:{FreePort.Probe()}"] };
        string[] ports = [.. Enumerable.Range(0, 3).Select(_ => $"127.0.0.1:{FreePort.Probe()}")];
        var nodes = ports.Select((port, n) => cluster.Own(DivvyProcess.Start(
        [
            "node", "--raft-id", $"n{n}", "--raft-address", port, "--node-address", $"127.0.0.1:{FreePort.Probe()}",
            "--raft-dir", cluster.File($"n{n}"), "--peer-addresses", string.Join(',', ports),
            .. n == 0 ? ["--admin", cluster.Flags[1]] : Array.Empty<string>(),
        ]))).ToList();
        await Task.WhenAll(nodes.Select(node => node.WaitForLineAsync(line => line.Contains("Node is ready"), "it is ready", Eventually.Patience)));

        await cluster.ExpectHealthyAsync(3);

        cluster.Last.Members.Count(member => member.Syncs is { All: > 0 }).ShouldBe(3);
    }

    [Fact]
    public async Task TwoVoters_InOneZone_OneWithASlowDisk_AreThreeProblems()
    {
        await using var cluster = await DoctorCluster.StartAsync(2, options =>
            (options.Zone, options.Store.FailpointPresets) = ("east", options.Id == "n2" ? "walBeforeFdatasync=sleep(50)" : null));

        await cluster.ExpectAsync(
            "problem voters store: Its 2 voters .* Add or remove a voter",
            "problem zones cluster: Losing zone east would stop all voters of the store. Run some in other zones.",
            @"problem disks member n2: \d+ of its last \d+ log syncs took over 32 ms.* Move its data directory");
        await cluster.ExpectAsync(found => found.ShouldBeEmpty(), "--ignore", "voters, zones,disks");
        await Eventually.HoldsAsync(async () =>
        {
            var (_, console) = await cluster.RunAsync("doctor");
            console.Output.ShouldMatch("PROBLEM  voters      store: Its 2 voters.*\\s+Add or remove a voter");
            console.Error.Trim().ShouldBe("divvy: found 3 problems");
        });
    }

    [Fact]
    public async Task Store_ThatFillsUp_IsReportedBeforeValuesAndWritesFail()
    {
        await using var cluster = await DoctorCluster.StartAsync(1, options => options.Store.QuotaBytes = 1 << 20);
        var store = cluster.Connect();
        await cluster.ExpectHealthyAsync(1);

        await store.PutAsync("a", new byte[700 << 10]);
        await cluster.ExpectAsync("problem quota member n1: It holds 0.7 MiB. Above 0.8 MiB, it rejects values");
        await store.PutAsync("b", new byte[200 << 10]);
        await cluster.ExpectAsync("problem quota member n1: It holds 0.9 MiB. At its quota of 1.0 MiB.*--quota-bytes");

        await cluster.AddServerAsync(new() { ServerId = "other" });
        await cluster.ExpectAsync(_ => cluster.Last.Servers.Count.ShouldBe(2));
        await store.PutAsync("c", new byte[200 << 10]);
        await Should.ThrowAsync<EtcdException>(store.PutAsync("d", new byte[200 << 10]));
        await cluster.ExpectAsync(found =>
        {
            found[0].ShouldMatch("problem store store: It reports .*NOSPACE");
            found.ShouldContain(line => line.StartsWith("skipped clocks other: The store rejected"));
        });
    }

    [Theory]
    [InlineData(1, @"(3,59\d|3,600)\.\d s ahead of")]
    [InlineData(-1, @"(3,59\d|3,600)\.\d s behind")]
    public async Task OtherServer_WithAWrongClockAndAnOpenPort_IsNamed(int hours, string offset)
    {
        await using var cluster = await DoctorCluster.StartAsync(1);
        await cluster.AddServerAsync(new() { ServerId = "right" });
        await cluster.AddServerAsync(
            new() { ServerId = "wrong", Warnings = () => ["lets everybody in at 192.0.2.1:80 (set --users)"] },
            new SkewedClock(TimeSpan.FromHours(hours)));

        await cluster.ExpectAsync(
            "problem open-ports server wrong: It lets everybody in at 192.0.2.1:80. Set --users.",
            $"problem clocks server wrong: Its clock is at least {offset} that of (n1|right).*NTP");
    }

    [Fact]
    public async Task Servers_OfOtherVersions_AreNamedWhetherOrNotTheyReport()
    {
        await using var cluster = await DoctorCluster.StartAsync(1);
        var store = cluster.Connect();
        var lease = (await store.GrantAsync(TimeSpan.FromHours(1))).Id;
        await store.PutAsync($"/shard-distributor/leaders/default/{lease:x}", StoreCodec.Encode(new LeaderRecord("old")), lease);
        using var stop = new CancellationTokenSource();
        var responding = RespondAsync(
            store,
            [
                "{",
                "null",
                """{"server":"old"}""",
                """{"server":"old","version":"1","time":"2026-01-01T00:00:00Z","warnings":[null]}""",
                """{"server":"new","version":"9.0.0","time":"2026-01-01T00:00:00Z","warnings":[],"later":1}""",
            ],
            stop.Token);

        await cluster.ExpectAsync(
            found => found.Select(line => line.Split('.')[0]).ShouldBe(
            [
                "problem versions servers: They run different versions: 0",
                "problem versions namespace default: Peers of an older version are connected: server old",
                "skipped versions old: No report within 5 s (stopped, cut off, or of an older version)",
            ]),
            "--ignore",
            string.Join(',', Diagnosis.Checks.Except(["versions"])));

        cluster.Last.Results[0].Message.ShouldEndWith(" on n1; 9.0.0 on new.");
        await stop.CancelAsync();
        await responding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    [Fact]
    public async Task Namespace_WithFewShardsInOneZone_IsReportedOnlyToThoseWhoMayViewIt()
    {
        using var authority = new TestAuthority();
        using var home = new TempDirectory();
        var (certificate, key, trusted) = authority.Files("server");
        await File.WriteAllTextAsync(home.File("users.json"), new UsersFile
        {
            Users = [.. new[] { "host", "monitor", "monitor:other" }.Select((role, n) => new UserEntry { Name = $"u{n}", Roles = [role], Tokens = [StaticToken.HashOf(role)] })],
        }.ToJson());
        await using var cluster = await DoctorCluster.StartAsync(1, options =>
        {
            (options.Access.UsersFile, options.NamespaceConfig) = (home.File("users.json"), new() { Shards = 7 });
            options.HttpTls = new() { CertificatePath = certificate, KeyPath = key };
        });
        foreach (var id in new[] { "a", "b" })
            await cluster.RunAsync(TestInstance.CreateBuilder<Handler>("default", id, cluster.Address, options => (options.Credentials.Token, options.Zone) = ("host", "east")));
        string[] server = ["--server", $"https://{cluster.Options[0].Http}", "--cacert", trusted];

        cluster.Flags = server;
        (await cluster.RunAsync("doctor")).Code.ShouldBe(ExitCode.Denied);
        cluster.Flags = [.. server, "--token", "monitor"];
        await cluster.ExpectAsync(
            "problem zones namespace default: Losing zone east would stop all instances",
            "problem shards namespace default: It has 7 shards for 2 instances.*at least 20 shards");
        cluster.Flags = [.. server, "--token", "monitor:other"];
        await cluster.ExpectAsync(
            "skipped zones namespaces: u2 lacks the role monitor in 1 of them", "skipped versions namespaces", "skipped shards namespaces",
            "skipped entities namespaces", "skipped shapes namespaces", "skipped database namespaces", "skipped settings namespaces");
    }

    [Theory]
    [InlineData("view,operate", false, "problem", "It grants the role view to 1 user or group")]
    [InlineData("monitor,operate", false, "note", "The role operate can call")]
    [InlineData("view,operate", true, "ok", "Only the roles call, host and admin")]
    [InlineData("monitor,call", false, "ok", "Only the roles call, host and admin")]
    public async Task Roles_ThatCallOnlyForCompatibility_AreReported(string roles, bool isStrict, string status, string message)
    {
        await using var cluster = await DoctorCluster.StartAsync(1, options =>
        {
            options.Access.Anonymous = roles;
            options.Access.StrictRoles = isStrict;
        });

        await cluster.ExpectAsync(_ => cluster.Last.Results.Single(result => result.Check == "roles").Status.ShouldBe(status));

        cluster.Last.Results.Single(result => result.Check == "roles").Message.ShouldStartWith(message);
    }

    [Fact]
    public async Task Callers_AtTheSameTime_ShareOneSurvey()
    {
        await using var cluster = new DoctorCluster();
        using var asked = new ManualResetEventSlim();
        var options = new CoordinationOptions { ServerId = "a", Warnings = () => asked.Wait(Eventually.Patience) ? [] : ["waits"] };
        var doctor = new DoctorAdmin(cluster.Own(new CoordinationServer(options, cluster.StartStore(new()))).AdminServices);
        var caller = new Caller("ann", () => [new Grant(AccessRole.View)]);

        var (first, second) = (doctor.CheckAsync(caller, default), doctor.CheckAsync(caller, default));
        asked.Set();

        (await second).Servers.ShouldBeSameAs((await first).Servers);
        (await doctor.CheckAsync(caller, default)).Servers.ShouldNotBeSameAs((await first).Servers);
        (await first).Results.ShouldContain(result => result.Check == "shards" && result.Status == "skipped", "it has not read its store");
    }

    [EtcdFact]
    public async Task Servers_OnEtcd_MeasureItsMembers()
    {
        // etcd commits every put by itself, so that its size is current after each.
        const int Quota = 16 << 20;
        await using var etcd = await EtcdProcess.StartNewAsync(new() { Arguments = [$"--quota-backend-bytes={Quota}", "--backend-batch-limit=1"] });
        ServerList.TryParse(etcd.Endpoint, out var endpoints, out _);
        await using var cluster = await DoctorCluster.StartAsync(2, options => (options.Etcd, options.Store) = (endpoints, new()));

        // This disk is the machine's, and can be slow.
        await cluster.ExpectAsync(found => (found.Length, cluster.Last.Servers.Count).ShouldBe((0, 2), string.Join('\n', found)), "--ignore", "disks");
        cluster.Last.Members.ShouldHaveSingleItem().Syncs!.All.ShouldBePositive();

        await using var store = StoreFixture.Connect(etcd.Endpoint, Eventually.Patience);
        for (var n = 0; (await store.StatusAsync()).DbSize < 0.81 * Quota; n++)
            await store.PutAsync($"k{n}", new byte[128 << 10]);
        await cluster.ExpectAsync(found => found.ShouldContain(line => line.StartsWith("problem quota member test") && line.Contains("--quota-backend-bytes")));

        await etcd.KillAsync();
        await cluster.ExpectAsync(found => found.ShouldContain(line => line.StartsWith("skipped quota http://") && line.Contains("Its /metrics cannot be read")));
    }

    [Fact]
    public async Task Server_OfAnOlderVersion_PassesNoCheck()
    {
        await using var cluster = new DoctorCluster();
        var old = await cluster.RunAsync(TestApplication.CreateBuilder(), app => app.MapGet("/api/v1/servers", () => Results.Text(
            """{"id":"old","version":"0.1.0","store":[],"revision":1,"sessions":0,"routers":0,"namespaces":[]}""", "application/json")));
        cluster.Flags = ["--server", old.Urls.First()];

        await cluster.ExpectAsync([.. Diagnosis.Checks.Select(check => $"skipped {check} server old: Its version 0.1.0 has no checks")]);

        var (_, console) = await cluster.RunAsync("doctor", "--bundle", cluster.File("old.zip"));
        console.Error.ShouldContain("The bundle lacks audit.json");
        console.Error.ShouldContain("Wrote ");
    }

    [Theory]
    [InlineData("", 3, "cannot reach")]
    [InlineData("--ignore=disk", 2, "'disk' is not a check: use store, ")]
    public async Task CommandLine_Wrong_IsExplained(string flag, int code, string expected)
    {
        var console = new CapturedConsole();

        (await console.RunAsync($"doctor --server 127.0.0.1:{FreePort.Probe()} {flag}".Trim().Split(' '))).ShouldBe((ExitCode)code);
        console.Error.ShouldContain(expected);
    }

    /// <summary>Responds to every survey with these reports.</summary>
    private static async Task RespondAsync(EtcdClient store, string[] reports, CancellationToken stop)
    {
        var layout = new StoreLayout();
        await foreach (var batch in store.WatchAsync(EtcdRange.Prefix(layout.SurveyPrefix), new() { StartRevision = 1, NoDelete = true }, stop))
        {
            foreach (var (lease, report) in batch.Events.SelectMany(_ => reports.Index(), (change, report) => (change.Kv.Lease, report)))
                await store.PutAsync($"{layout.ResponsePrefix(lease)}{report.Index}", Encoding.UTF8.GetBytes(report.Item), 0, stop);
        }
    }

    private sealed class Handler : IShardHandler;

    private sealed class SkewedClock(TimeSpan skew) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + skew;
    }
}
