using Divvy.Packages.Tests.Pages;
using Divvy.TestKit;

namespace Divvy.Packages.Tests.Upgrades;

/// <summary>Runs the commands of docs/operate/upgrades.md; their <c>replace</c> is the fleet's.</summary>
internal sealed class Procedure(Stage stage, Fleet fleet, string released, IEnumerable<string> instances)
{
    private const string Supplied =
        """
        step=0
        replace() { echo "step $((++step)) $1 $2"; read -r; }
        trap 'echo "step $((++step)) end"' EXIT

        """;

    private readonly string[] blocks = Page.Blocks("docs/operate/upgrades.md", "sh");

    public Task UpgradeAsync() => RunAsync(blocks[1]);

    public Task RollBackAsync() => RunAsync(blocks[2]);

    private async Task RunAsync(string commands)
    {
        Dictionary<string, string?> environment = new()
        {
            ["PATH"] = $"{Path.GetDirectoryName(Stage.Divvy)}:{Environment.GetEnvironmentVariable("PATH")}",
            ["MEMBERS"] = string.Join(' ', fleet.Members),
            ["SERVERS"] = fleet.Server,
            ["INSTANCES"] = string.Join(' ', instances),
            ["STORE"] = fleet.Store,
            ["DIVVY_SERVER"] = fleet.Server,
        };
        await using var shell = ChildProcess.Start("bash", ["-c", Supplied + blocks[0] + commands], environment, stage.Folder.Path);
        for (var step = 1; ; step++)
        {
            var asked = await shell.WaitForLineAsync(line => line.StartsWith($"step {step} "), $"step {step}", Stage.Patience);
            if (asked.Split(' ') is not [_, _, var name, var version])
                break;
            await fleet.ReplaceAsync(version == "new" ? Fleet.Today : released, name);
            await shell.WriteLineAsync("");
        }
        (await shell.WaitForExitAsync()).ShouldBe(0, shell.Tail());
    }
}
