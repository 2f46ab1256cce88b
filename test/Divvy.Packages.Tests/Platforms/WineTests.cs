using Divvy.Packages.Tests.Programs;
using Divvy.TestKit;

namespace Divvy.Packages.Tests.Platforms;

/// <summary>The README's application and the divvy command on the Windows runtime. Wine enforces Windows' rules for
/// open files.</summary>
[Trait("Category", "Slow")]
public sealed class WineTests
{
    [InstalledFact("wine", "wineserver")]
    public async Task ScoresAndTheCommand_OnWindows_Run()
    {
        await using var stage = new Stage();
        Dictionary<string, string?> wine = new()
        {
            ["WINEPREFIX"] = stage.Folder.File("wine"),
            ["WINEDEBUG"] = "-all",
            // With W^X, .NET 10 crashes under Wine 8 when it frees a dynamic method.
            ["DOTNET_EnableWriteXorExecute"] = "0",
        };
        var sdk = $"-p:DivvySdk={PackageFeed.Repository("src/Divvy.Sdk/buildTransitive/Divvy.Sdk.props")}";
        var scores = await TestProgram.BuildAsync(
            stage.Folder, "Scores", "samples/Scores/Program.cs", sdk, TestProgram.Portable, "-r", "win-x64") + ".exe";
        var divvy = stage.Folder.File("bin/divvy.exe");
        Directory.CreateDirectory(wine["WINEPREFIX"]!);
        try
        {
            // Wine's services outlive the command that starts them, and would keep its output open.
            var boot = stage.Start("sh", ["-c", "exec >/dev/null 2>&1; wineserver -p600 && wine wineboot -i"], wine);
            (await boot.WaitForExitAsync(Stage.Patience)).ShouldBe(0);
            if (!RunLength.IsLong)
            {
                await RunOneNodeAsync(stage, wine, scores, divvy);
                return;
            }

            await RunNodesAsync(stage, wine, scores, divvy);
            await RunUpAsync(stage, wine, divvy);
        }
        finally
        {
            // Stops only the processes of this prefix.
            await stage.Start("wineserver", ["-k"], wine).WaitForExitAsync();
        }
    }

    /// <summary>A defragmentation replaces files that are open, and a restart reads them.</summary>
    private static async Task RunOneNodeAsync(Stage stage, Dictionary<string, string?> wine, string program, string divvy)
    {
        var node = new NodeSet(stage, 1) { Launcher = "wine", Environment = wine };
        var admin = Stage.FreeAddress();
        Dictionary<string, long> scores = [];
        await node.StartAllAsync(program, _ => [$"--Divvy:Node:Admin={admin}"]);
        await node.PlayAsync(scores, 0);

        var defrag = stage.Start("wine", [divvy, "store", "defrag", "--endpoints", admin], wine, stage.Folder.Path);
        (await defrag.WaitForExitAsync(Stage.Patience)).ShouldBe(0, defrag.Tail());
        node[0].Interrupt();
        (await node[0].WaitForExitAsync(Stage.Patience)).ShouldBe(0, node[0].Tail());

        await node.StartAllAsync(program);
        await node.PlayAsync(scores, 0);
        await node[0].KillAsync();
    }

    private static async Task RunNodesAsync(Stage stage, Dictionary<string, string?> wine, string program, string divvy)
    {
        var (nodes, admin) = (new NodeSet(stage, 3) { Launcher = "wine", Environment = wine }, Stage.FreeAddress());
        Dictionary<string, long> scores = [];
        await nodes.StartAllAsync(program, node => node == 0 ? [$"--Divvy:Node:Admin={admin}"] : []);
        await nodes.PlayAsync(scores, 0, 1, 2);

        await nodes[2].KillAsync();
        await nodes.PlayAsync(scores, 0, 1);
        await RunAsync("store", "defrag", "--endpoints", admin);
        nodes.Start(2, program);
        await nodes.UntilStartedAsync(2);
        await nodes.PlayAsync(scores, 2);

        await RunAsync("store", "snapshot", "save", "backup.db", "--endpoints", admin);
        nodes[0].Interrupt();
        (await nodes[0].WaitForExitAsync(Stage.Patience)).ShouldBe(0, nodes[0].Tail());
        await nodes[1].KillAsync();
        await nodes[2].KillAsync();

        var restored = new NodeSet(stage, 1) { Launcher = "wine", Environment = wine };
        await RunAsync(
            "store", "restore", "backup.db", "--name", "one", "--peers", $"one=http://127.0.0.1:{restored.Ports[0]}",
            "--data-dir", restored.Directory(0));
        await restored.StartAllAsync(program, _ => ["--Divvy:Node:Name=one"]);
        await restored.PlayAsync(scores, 0);
        await restored[0].KillAsync();

        async Task RunAsync(params string[] arguments)
        {
            var command = stage.Start("wine", [divvy, .. arguments], wine, stage.Folder.Path);
            (await command.WaitForExitAsync(Stage.Patience)).ShouldBe(0, command.Tail());
        }
    }

    private static async Task RunUpAsync(Stage stage, Dictionary<string, string?> wine, string divvy)
    {
        string[] arguments = [divvy, "up", "--instances", "1", "--listen", Stage.FreeAddress(), "--http", Stage.FreeAddress()];
        var up = stage.Start("wine", arguments, wine, stage.Folder.Path);
        await up.WaitForLineAsync(line => line.Contains("Everything is up"), "the start", Stage.Patience);
        up.Interrupt();
        (await up.WaitForExitAsync(Stage.Patience)).ShouldBe(0, up.Tail());
        up.Lines.SkipWhile(line => !line.StartsWith("Stopping:")).ShouldContain(line => line.StartsWith("instance-1 |"), up.Tail());
    }
}
