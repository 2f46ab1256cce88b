using Divvy.Cli.Tests.Doctor;
using Divvy.Commands.Output;
using Divvy.TestKit;

namespace Divvy.Cli.Tests.Admin;

[Trait("Category", "Slow")]
public sealed class HistoryCommandTests
{
    [Fact]
    public async Task HistoryAndLinks_AtAServer_ShowItsStartAndKeepTemplates()
    {
        await using var cluster = await DoctorCluster.StartAsync(1);
        await Eventually.HoldsAsync(async () => (await RunAsync("history")).ShouldMatch(@"\d\d:\d\d:\d\d +start +server n1 started"));

        await RunAsync("links", "--logs", " https://logs.example/{instance} ", "--traces", "https://traces.example/");
        (await RunAsync("links", "--traces", "none")).ShouldNotContain("traces.example");
        (await RunAsync("links", "-o", "json")).ShouldContain("\"https://logs.example/{instance}\"");
        var (code, console) = await cluster.RunAsync("links", "--logs", "https://logs.example/{pod}");
        code.ShouldNotBe(ExitCode.Ok);
        console.Error.ShouldContain("unknown placeholder {pod}");

        async Task<string> RunAsync(params string[] words)
        {
            var (exit, output) = await cluster.RunAsync(words);
            exit.ShouldBe(ExitCode.Ok, output.Error);
            return output.Output;
        }
    }
}
