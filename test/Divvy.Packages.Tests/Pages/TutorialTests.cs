using System.Text.RegularExpressions;
using Divvy.TestKit;

namespace Divvy.Packages.Tests.Pages;

/// <summary>Follows the tutorials: types their commands and creates their files. Only the ports differ.</summary>
[Trait("Category", "Slow")]
[Collection(nameof(PackageFeed))]
public sealed class TutorialTests : IAsyncLifetime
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

    public TutorialTests(PackageFeed feed)
    {
        environment = new(feed.Environment) { ["Divvy__Node__Port"] = ports["7400"] };
        directory = Directory.CreateDirectory(feed.Place($"tutorial-{ports["5001"]}")).FullName;
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await stage.DisposeAsync();

    [InstalledFact("curl")]
    public async Task GettingStarted_InAnEmptyDirectory_LosesNoScoreAndPassesItsTest()
    {
        // The feed has built the packages, which is the first block.
        await FollowAsync(Page.Blocks("docs/start/getting-started.md").Skip(1));

        // Nine players are read at the start, after the stop and after the kill. One more has retried a request.
        output.Count(line => line.Contains(": score 1, process ")).ShouldBe(28, string.Join('\n', output));
        output.ShouldContain(line => Regex.IsMatch(line, @"Failed: +0, Passed: +2\b"));
    }

    /// <summary>Every run compiles its code, and tests the sample that it comes from.</summary>
    [InstalledFact("curl")]
    [Trait("Category", "Long")]
    public async Task Checkout_InAnEmptyDirectory_ChargesOnceAndPassesItsTests()
    {
        await FollowAsync(Page.Blocks("docs/start/checkout.md"));

        output.ShouldContain(line => line.Contains("\"status\":\"Paid\""));
        output.ShouldContain(line => Regex.IsMatch(line, "^{\"[0-9a-f-]+\":600}$"));
        output.ShouldContain(line => line.Contains("The card was declined."));
        await stage.UntilAsync("the returned items", async () =>
            (await stage.Http.GetStringAsync($"http://127.0.0.1:{ports["5001"]}/stock/tea")).Contains("\"count\":8"));
        output.ShouldContain(line => Regex.IsMatch(line, @"Failed: +0, Passed: +4\b"));
    }

    private async Task FollowAsync(IEnumerable<(string Language, string Code)> blocks)
    {
        foreach (var (language, original) in blocks)
        {
            var code = Regex.Replace(original, string.Join('|', ports.Keys), port => ports[port.Value]);
            if (language == "csharp")
                await File.WriteAllTextAsync(Path.Combine(directory, Page.FileOf(code)!), code);
            foreach (var command in language == "sh" ? code.Split('\n', StringSplitOptions.RemoveEmptyEntries) : [])
            {
                // The reader pastes the key that the last command has printed.
                await RunAsync(command.Contains("ORDER") ? command.Replace("ORDER", output[^1].Trim('"')) : command);
            }
        }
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
