using System.Text.RegularExpressions;
using Divvy.Commands.Output;
using Divvy.Lab.EtcdLab;
using Divvy.Lab.EtcdLab.Dashboards;
using Divvy.Lab.EtcdLab.Stages;
using Divvy.TestKit;
using Divvy.TestKit.Etcd;
using Divvy.TestKit.Http;

namespace Divvy.Cli.Tests.EtcdLab;

/// <summary>The lab as people use it, with the scenarios whose bars are counts.</summary>
[Collection(nameof(AloneCollection))]
[Trait("Category", "Slow")]
public sealed class EtcdLabTests
{
    private readonly CapturedConsole console = new();

    [Fact]
    [Trait("Category", "Essential")]
    public async Task Up_WithBridges_PassesScenariosHasEveryPanelsMetricAndLeavesNothing()
    {
        using var report = new TempDirectory();
        await using var up = DivvyProcess.Start("lab etcd up --bridge --free-ports --no-prometheus --quota-bytes 4000000".Split(' '));
        await up.WaitForLineAsync(line => line.Contains("The etcd lab is up"), "the lab is up");

        (await RunAsync($"0 Size-Limit --endpoints {Told("endpoints")} --report {report.Path}")).ShouldBe(ExitCode.Ok, console.Output + console.Error);

        console.Output.ShouldContain("PASS: 2 of 2 scenarios");
        File.ReadAllText(report.File("report.md")).ShouldMatch(@"(?s)Left out: the dashboards.*## size-limit.*step 3, at.*\(size-limit-clients.svg\)");
        using var http = new HttpClient();
        (await http.GetStringAsync(First("failpoints"))).ShouldContain("walBeforeFdatasync=");
        (await http.GetStringAsync(First("bridges"))).ShouldMatch("\"bytes\":[1-9]");
        var page = new MetricPage("etcd-1", await http.GetStringAsync($"{First("endpoints")}/metrics"));
        page["etcd_debugging_mvcc_keys_total"].ShouldBe(0);
        var metrics = EtcdLabRun.All.SelectMany(scenario => scenario.Dashboards).SelectMany(name => Dashboard.Load(name).Panels)
            .SelectMany(panel => panel.Queries).SelectMany(query => Regex.Matches(query.Expression, @"\b(etcd|grpc_server|process)_\w+"));
        metrics.Select(metric => metric.Value).Where(name => !page.Has(name)).ShouldBeEmpty();

        up.Terminate();
        (await up.WaitForExitAsync()).ShouldBe(0, up.Tail());
        Directory.Exists(Told("logs")).ShouldBeFalse();

        string Told(string what) => up.Lines.Single(line => line.StartsWith(what))[what.Length..].Trim();

        string First(string what) => $"http://{Told(what).Split(',')[0]}";
    }

    [EtcdFact]
    public async Task Run_FailpointsThatDoNothing_MissesItsBars()
    {
        await using var etcd = await EtcdProcess.StartNewAsync();
        await using var idle = await FakeServer.StartAsync(200, "walBeforeFdatasync=\n");

        (await RunAsync($"fsync-delay network-delay --endpoints {etcd.Endpoint} --failpoints {idle.Address}")).ShouldBe(ExitCode.Failed);

        console.Output.ShouldContain("FAIL  fastest put at");
        console.Output.ShouldContain("not carried out: network-delay needs bridges");
    }

    [EtcdFact]
    public async Task Run_OnAClusterInUse_NeedsForceAndKeepsItsKeys()
    {
        await using var etcd = await EtcdProcess.StartNewAsync();
        await etcd.ControlAsync("put", "divvy-lab0", "precious");

        (await RunAsync($"0 --endpoints {etcd.Endpoint}")).ShouldBe(ExitCode.Conflict);
        (await RunAsync($"0 --force --endpoints {etcd.Endpoint},localhost:{etcd.Port}")).ShouldBe(ExitCode.Usage);
        (await RunAsync($"0 --force --endpoints {etcd.Endpoint}")).ShouldBe(ExitCode.Ok, console.Output);

        (await etcd.ControlAsync("get", "", "--prefix", "--print-value-only")).Trim().ShouldBe("precious");
    }

    [Theory]
    [InlineData("run 6", 2, "no scenario '6': 0 puts-and-ranges")]
    [InlineData("run --fast", 2, "no option '--fast'")]
    [InlineData("run --force --etcd false", 2, "--force needs --endpoints")]
    [InlineData("run --duration 10ms --etcd false", 2, "from 1s")]
    [InlineData("run --endpoints OWN --etcd false", 2, "--etcd is for the lab's own")]
    [InlineData("run --endpoints OWN --failpoints OWN,OWN", 2, "one for each member")]
    [InlineData("run --endpoints OWN", 3, "cannot connect")]
    [InlineData("up --free-ports --etcd /no/such/etcd", 4, "/no/such/etcd")]
    [InlineData("up --free-ports --etcd false", 1, "exited unexpectedly")]
    public async Task Command_ThatCannotBeDone_SaysWhy(string line, int code, string why)
    {
        await using var noEtcd = await FakeServer.StartAsync(404, "");

        (await console.RunAsync($"lab etcd {line}".Replace("OWN", noEtcd.Address.Authority).Split(' '))).ShouldBe((ExitCode)code, console.Error);
        console.Error.ShouldContain(why);
    }

    private Task<ExitCode> RunAsync(string line) =>
        console.RunAsync($"lab etcd run {line} --duration 1s --clients 30 --rate 300 --no-prometheus".Split(' '));
}
