using System.Net;

namespace Divvy.Packages.Tests.Deployments;

[Trait("Category", "Slow")]
[Collection(nameof(PackageFeed))]
public sealed class NodeRehearsalTests(PackageFeed feed)
{
    [Fact]
    public async Task Manifest_WithTheTemplate_FormsOneCluster()
    {
        await using var stage = new Stage();
        var (rehearsal, nodes) = (new Rehearsal(stage), new Manifest("nodes"));
        await rehearsal.WriteSecretsAsync();
        foreach (var host in nodes.Hosts)
            rehearsal.StartPod(nodes, host, await ProgramAsync());
        foreach (var host in nodes.Hosts)
            await rehearsal.UntilProbesPassAsync(nodes, host);

        await ShareAValueAsync(stage, [.. nodes.Hosts.Select(host => rehearsal.Address(host, nodes.Port("http")))]);
        var admin = $"http://{rehearsal.Address(nodes.Hosts[0], nodes.Port("admin"))}";
        (await stage.Http.GetAsync($"{admin}/api/v1/namespaces")).StatusCode.ShouldBe(HttpStatusCode.Unauthorized);
        await stage.UntilOkAsync($"{admin}/metrics");
    }

    [Fact]
    public async Task Unit_WithTheTemplate_FormsOneCluster()
    {
        await using var stage = new Stage();
        var rehearsal = new Rehearsal(stage);
        await rehearsal.WriteSecretsAsync();
        foreach (var machine in Rehearsal.Machines)
            rehearsal.StartUnit("game", machine, await ProgramAsync());

        await ShareAValueAsync(stage, [.. Rehearsal.Machines.Select(machine => rehearsal.Address(machine, 8080))]);
    }

    private static async Task ShareAValueAsync(Stage stage, string[] replicas)
    {
        await stage.UntilAsync("a stored badge", async () =>
            (await stage.Http.PutAsync($"http://{replicas[0]}/players/ann/badges/gold", null)).IsSuccessStatusCode);
        foreach (var replica in replicas)
        {
            await stage.UntilAsync($"the badge at {replica}", async () =>
                await stage.Http.GetStringAsync($"http://{replica}/players/ann/badges") == """["gold"]""");
        }
    }

    private async Task<string> ProgramAsync()
    {
        var program = feed.Place("Game/bin/Debug/net11.0/Game");
        if (!File.Exists(program))
        {
            await feed.RunAsync("dotnet", "new", "divvy-node", "-o", "Game");
            await feed.RunAsync("dotnet", "build", "Game");
        }
        return program;
    }
}
