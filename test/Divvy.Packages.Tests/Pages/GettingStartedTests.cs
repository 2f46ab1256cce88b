using System.Text.RegularExpressions;
using Divvy.TestKit;
using Xunit.Abstractions;

namespace Divvy.Packages.Tests.Pages;

[Trait("Category", "Slow")]
[Collection(nameof(PackageFeed))]
public sealed class GettingStartedTests(PackageFeed feed, ITestOutputHelper output)
{
    /// <summary>All but the installation, which the feed has done; only the ports are others.</summary>
    [InstalledFact("curl")]
    public async Task Commands_InAnEmptyFolder_FailAndLoseNothing()
    {
        var ports = new[] { "5001", "5002", "5003", "7400" }.ToDictionary(port => port, _ => $"{FreePort.Probe()}");
        var commands = Regex.Replace(
            string.Concat(Page.Blocks("docs/start/getting-started.md", "sh")[1..]), string.Join('|', ports.Keys), port => ports[port.Value]);
        await using var shell = ChildProcess.Start(
            "bash",
            ["-ec", $"trap 'tail *.log; kill -9 $(jobs -p)' ERR\n{commands}"],
            new Dictionary<string, string?>(feed.Environment) { ["Divvy__Node__Port"] = ports["7400"] },
            Directory.CreateDirectory(feed.Place("first-steps")).FullName);

        (await shell.WaitForExitAsync(TimeSpan.FromMinutes(10))).ShouldBe(0, shell.Tail(60));
        output.WriteLine(shell.Tail());
        shell.Lines.ShouldContain("""["gold"]""");
        shell.Lines.ShouldContain("2.0.0");
        shell.Lines.ShouldContain(line => Regex.IsMatch(line, @"^([1-9]\d*) ok, 0 failed, \1 stored$"), shell.Tail());
    }
}
