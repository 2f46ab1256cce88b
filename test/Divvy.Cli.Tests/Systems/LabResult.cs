using System.Text.Json;
using Divvy.Commands.Admin;
using Divvy.Lab.Experiments;

namespace Divvy.Cli.Tests.Systems;

/// <summary>What a lab has printed as JSON.</summary>
internal sealed record LabResult(Verdict Verdict, IReadOnlyList<LabResult.Scenario> Scenarios)
{
    public IEnumerable<string> Names => Scenarios.Select(scenario => scenario.Name.Split(':')[0]);

    /// <summary>Runs a lab, whose scenarios must all be carried out and pass their absolute checks. Its times are not
    /// asserted, because other tests share the machine.</summary>
    public static async Task<LabResult> RunSafelyAsync(string line, params string[] more)
    {
        var console = new CapturedConsole().With("PATH", Environment.GetEnvironmentVariable("PATH")!);
        var code = await console.RunAsync(["lab", .. line.Split(' '), .. more, "-o", "json"]);
        console.Output.ShouldNotBeEmpty(console.Error);
        var result = JsonSerializer.Deserialize<LabResult>(console.Output, AdminClient.Json)!;
        foreach (var scenario in result.Scenarios)
        {
            scenario.Failure.ShouldBeNull(console.Output);
            scenario.Bars.Where(bar => !bar.DependsOnSpeed && !bar.Passed).ShouldBeEmpty(console.Output);
        }
        code.ShouldBe(result.Verdict.ToExitCode());
        return result;
    }

    public Bar BarOf(string scenario, string name) =>
        Scenarios.Single(one => one.Name.StartsWith($"{scenario}:")).Bars.Single(bar => bar.Name.StartsWith(name));

    internal sealed record Scenario(string Name, string? Failure, IReadOnlyList<Bar> Bars);
}
