using System.Text.RegularExpressions;
using Divvy.TestKit;

namespace Divvy.Packages.Tests.Pages;

/// <summary>Follows the tutorial: types its commands and creates its files. Only the ports differ.</summary>
[Trait("Category", "Slow")]
[Collection(nameof(PackageFeed))]
public sealed class GettingStartedTests : IAsyncLifetime
{
    private readonly Dictionary<string, string> ports = new()
    {
        ["5001"] = $"{FreePort.Probe()}",
        ["5002"] = $"{FreePort.Probe()}",
        ["5003"] = $"{FreePort.Probe()}",
        ["7400"] = $"{FreePort.ProbeSeries()}",
    };

    private readonly Stage stage = new();
    private readonly List<string> output = [];
    private readonly Dictionary<string, string?> environment;
    private readonly string directory;
    private ChildProcess? lastService;

    public GettingStartedTests(PackageFeed feed)
    {
        environment = new(feed.Environment) { ["Divvy__Node__Port"] = ports["7400"] };
        directory = Directory.CreateDirectory(feed.Place("tutorial")).FullName;
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await stage.DisposeAsync();

    [InstalledFact("curl")]
    public async Task Tutorial_InAnEmptyDirectory_LosesNoScoreAndPassesItsTest()
    {
        // The feed has built the packages, which is the first block.
        foreach (var (language, code) in Page.Blocks("docs/start/getting-started.md").Skip(1))
        {
            if (language == "csharp")
                await File.WriteAllTextAsync(Path.Combine(directory, code["// ".Length..code.IndexOf('\n')]), code);
            foreach (var command in language == "sh" ? code.Split('\n', StringSplitOptions.RemoveEmptyEntries) : [])
                await RunAsync(Regex.Replace(command, string.Join('|', ports.Keys), port => ports[port.Value]));
        }

        // Nine players, read at the start, after the stop and after the kill.
        output.Count(line => line.Contains(": score 1, shard ")).ShouldBe(27, string.Join('\n', output));
        output.ShouldContain(line => Regex.IsMatch(line, @"Failed: +0, Passed: +2\b"));
    }

    private async Task RunAsync(string command)
    {
        // A reader is slower than the promotion of a new node.
        if (command.StartsWith("kill"))
            await stage.UntilAsync("three voters", async () => Regex.Count(await GetMembersAsync(), "\"isVoter\":true") == 3);
        var shell = stage.Start("bash", ["-c", command], environment, directory);
        if (command.StartsWith("dotnet run"))
        {
            lastService = shell;
            await shell.WaitForLineAsync(line => line.Contains("Node is ready"), command, Stage.Patience);
            return;
        }

        (await shell.WaitForExitAsync(Stage.Patience)).ShouldBe(0, $"{command}\n{stage.Tails}");
        output.AddRange(shell.Lines);
        if (command.StartsWith("kill $"))
            await lastService!.WaitForExitAsync(Stage.Patience);
    }

    private Task<string> GetMembersAsync() => stage.Http.GetStringAsync($"http://127.0.0.1:{ports["7400"]}/node");
}
