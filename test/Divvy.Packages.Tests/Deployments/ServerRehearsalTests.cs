using System.Net;
using System.Text.RegularExpressions;
using Divvy.Packages.Tests.Pages;
using Divvy.TestKit;

namespace Divvy.Packages.Tests.Deployments;

[Trait("Category", "Slow")]
public sealed class ServerRehearsalTests
{
    [Fact]
    public async Task Manifests_Started_PassTheirProbesAndHaveTheMetricsOfTheAlerts()
    {
        await using var stage = new Stage();
        var (rehearsal, servers, instances) = (new Rehearsal(stage), new Manifest("servers"), new Manifest("instances"));
        await rehearsal.WriteSecretsAsync();
        foreach (var host in servers.Hosts)
            rehearsal.StartPod(servers, host, Stage.Divvy);
        foreach (var host in servers.Hosts)
            await rehearsal.UntilProbesPassAsync(servers, host);
        rehearsal.StartPod(instances, "game-x", Stage.Sample("GameSessions"));
        await rehearsal.UntilProbesPassAsync(instances, "game-x");

        var game = $"http://{rehearsal.Address("game-x", instances.Port("http"))}/games/g1";
        await stage.UntilAsync("a stored game", async () => (await stage.Http.PutAsync(game, null)).IsSuccessStatusCode);
        var admin = $"http://{rehearsal.Address(servers.Hosts[0], servers.Port("http"))}";
        (await stage.Http.GetAsync($"{admin}/api/v1/namespaces")).StatusCode.ShouldBe(HttpStatusCode.Unauthorized);
        var exported = (await stage.Http.GetStringAsync($"{admin}/metrics")).Split('\n').Select(line => line.Split('{', ' ')[0]);
        // This application has no entities and no external etcd. WorkCommandTests and EtcdCompactionTests check their metrics.
        Regex.Matches(Page.Text("deploy/prometheus/alerts.yml"), @"\b(divvy|etcd)_(?!entity_|values_|database_|etcd_)\w+").Select(name => name.Value)
            .Except(exported).ShouldBeEmpty();
    }

    [Fact]
    public async Task Unit_Started_ServesItsUsersOverTls()
    {
        await using var stage = new Stage();
        var rehearsal = new Rehearsal(stage);
        await rehearsal.WriteSecretsAsync();
        foreach (var machine in Rehearsal.Machines)
            rehearsal.StartUnit("divvy-server", machine, Stage.Divvy);
        foreach (var machine in Rehearsal.Machines)
            await stage.UntilOkAsync($"http://{rehearsal.Address(machine, 8080)}/ready");

        var caller = await ChildProcess.RunAsync(Stage.Divvy,
        [
            "whoami", "--server", $"https://{rehearsal.Address(Rehearsal.Machines[0], 2379)}",
            "--token-file", stage.Folder.File("ops.token"), "--cacert", stage.Folder.File("server-ca.crt"),
        ]);
        caller.ShouldContain("ops");
    }
}
