using System.Text.Json;
using Divvy.TestKit;

namespace Divvy.Packages.Tests.Pages;

/// <summary>Follows "Go to production" with a project from the template. Only the addresses and directories differ.</summary>
[Trait("Category", "Slow")]
[Collection(nameof(PackageFeed))]
public sealed class ProductionPageTests(PackageFeed feed) : IAsyncLifetime
{
    private const string Path = "docs/start/production.md";

    /// <summary>These judge the machine of the test.</summary>
    private const string OfTheMachine = " --ignore disks,clocks";

    private readonly Stage stage = new();
    private readonly string[] admins = [Stage.FreeAddress(), Stage.FreeAddress(), Stage.FreeAddress()];

    private string Directory => System.IO.Directory.CreateDirectory(stage.Folder.File("work")).FullName;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await stage.DisposeAsync();

    [InstalledFact("openssl")]
    public async Task Cluster_ThatHasEachStep_PassesTheCheck_AndFailsItBeforeTheLastOnes()
    {
        var commands = Page.Blocks(Path, "sh");
        await feed.RunAsync("dotnet", "new", "divvy", "-o", feed.Place("Live.Game"));
        await feed.RunAsync("dotnet", "build", feed.Place("Live.Game"), "-o", feed.Place("Live.Game/out"));
        (await RunAsync(commands[0])).Code.ShouldBe(0);
        var settings = Page.Blocks(Path, "json").Single().Replace("/etc/game", Directory);
        await File.WriteAllTextAsync(feed.Place("Live.Game/out/appsettings.Production.json"), settings);
        var nodes = new NodeSet(stage, 3);
        await nodes.StartAllAsync(feed.Place("Live.Game/out/Live.Game"), node => [$"--Divvy:Node:Admin={admins[node]}"]);
        var isInMemory = new DriveInfo(Directory).DriveType == DriveType.Ram;
        var check = commands[^1].Trim() + OfTheMachine + (isInMemory ? ",storage" : "");

        await stage.UntilAsync("the missing steps", async () => (await FindProblemsAsync(check)).SetEquals(["probes", "backup", "alerts"]));

        (await RunAsync(commands[^2])).Code.ShouldBe(0);
        stage.Http.DefaultRequestHeaders.UserAgent.ParseAdd("Prometheus/3");
        await stage.UntilAsync("a clean check", async () =>
        {
            foreach (var node in nodes.All)
            {
                await stage.Http.GetStringAsync($"{nodes.Urls[node]}/ready");
                await stage.Http.GetStringAsync($"http://{admins[node]}/metrics");
            }

            return (await RunAsync(check)).Code == 0;
        });
        (await RunAsync($"divvy ns list --server {admins[0]} --token-file ops.token")).Output.ShouldContain("live-game");

        await nodes[2].KillAsync();
        await stage.UntilAsync("the lost node", async () => (await FindProblemsAsync(check)).Contains("redundancy"));
    }

    [Fact]
    public async Task Node_WithoutAnyStep_FailsEachCheck_WithItsRemedy()
    {
        string[] arguments = [$"--urls=http://{Stage.FreeAddress()}", $"--Divvy:Node:Port={FreePort.Probe()}", $"--Divvy:Node:Admin={admins[0]}"];
        stage.Start(Stage.Sample("Bank"), arguments, new() { ["ASPNETCORE_ENVIRONMENT"] = "Development" }, Directory);
        var check = $"divvy doctor --production --server {admins[0]}{OfTheMachine}";
        string[] all = ["probes", "secret", "access", "storage", "environment", "redundancy", "backup", "alerts"];

        await stage.UntilAsync("all omissions", async () => (await FindProblemsAsync(check)).SetEquals(all));

        var (code, output) = await RunAsync(check);
        code.ShouldBe(1);
        string[] remedies = ["MapShardProbes", "SecretFile", "UsersFile", "StrictRoles", "AcceptOlderPeers", "DataDirectory", "ASPNETCORE_ENVIRONMENT"];
        remedies.ShouldAllBe(remedy => output.Contains(remedy));
        (await FindProblemsAsync(check.Replace(" --production", ""))).ShouldBeEmpty();
    }

    [Fact]
    public async Task Node_WithItsDataInMemory_FailsTheCheck()
    {
        var data = $"/dev/shm/divvy-{Guid.NewGuid():N}";
        string[] arguments = [$"--urls=http://{Stage.FreeAddress()}", $"--Divvy:Node:Port={FreePort.Probe()}", $"--Divvy:Node:Admin={admins[0]}"];
        var node = stage.Start(Stage.Sample("Bank"), [.. arguments, $"--Divvy:Node:DataDirectory={data}"], directory: Directory);
        try
        {
            await stage.UntilAsync("the omission", async () =>
                (await RunAsync($"divvy doctor --production --server {admins[0]}")).Output.Contains("is in memory"));
        }
        finally
        {
            await node.KillAsync();
            System.IO.Directory.Delete(data, recursive: true);
        }
    }

    private async Task<HashSet<string>> FindProblemsAsync(string check)
    {
        var (_, output) = await RunAsync($"{check} --output json 2>/dev/null");
        if (output is "")
            return ["no response"];
        using var report = JsonDocument.Parse(output);
        var problems = report.RootElement.GetProperty("results").EnumerateArray().Where(one => one.GetProperty("status").GetString() == "problem");
        return [.. problems.Select(one => one.GetProperty("check").GetString()!)];
    }

    private async Task<(int Code, string Output)> RunAsync(string commands)
    {
        var script = $"set -e; divvy() {{ '{Stage.Divvy}' \"$@\"; }}\n{commands.Replace("10.0.0.1:2379", admins[0])}";
        var shell = stage.Start("bash", ["-c", script], directory: Directory);
        return (await shell.WaitForExitAsync(Stage.Patience), string.Join('\n', shell.Lines));
    }
}
