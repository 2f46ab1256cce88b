using Divvy.Simulation.Commands;
using Divvy.TestKit;

namespace Divvy.Simulation.Tests.Commands;

[Trait("Category", "Slow")]
public sealed class SimulatorTests : IDisposable
{
    /// <summary>Other tests share the machine.</summary>
    private static readonly TimeSpan patience = TimeSpan.FromMinutes(15);

    private readonly TempDirectory folder = new();

    public void Dispose() => folder.Dispose();

    /// <summary>Each seed runs twice: no rule is broken, and both runs are the same. The short form runs a twentieth of them.</summary>
    [Fact]
    [Trait("Category", "Essential")]
    public async Task Seeds_Many_BreakNoRuleAndRepeat()
    {
        (int Count, string Options)[] batches =
        [
            (300, ""), (500, "--workload streams"), (60, "--workload nodes"), (40, "--workload restores"),
            (100, "--workload chains"), (20, "--workload entities"), (20, "--workload databases"), (20, "--workload shapes"),
        ];
        var lines = batches
            .SelectMany(batch => Enumerable.Range(1, RunLength.Pick(batch.Count / 20, batch.Count)).Select(seed => $"{seed} {batch.Options}"))
            .ToList();
        await File.WriteAllLinesAsync(folder.File("seeds.txt"), lines);

        await AllAreCleanAsync(folder.File("seeds.txt"), lines.Count, "--twice");
    }

    [Fact]
    [Trait("Category", "Essential")]
    public async Task Seeds_ThatFoundABug_BreakNoRule()
    {
        var path = Path.Combine(Checkout.Root, "sim", "seeds.txt");

        await AllAreCleanAsync(path, File.ReadLines(path).Count(line => !line.StartsWith('#')));
    }

    [Theory]
    [InlineData("7", "7")]
    [InlineData("7 a remark", "7")]
    [InlineData("7 --workload nodes: a remark", "7 --workload nodes")]
    [InlineData("7 --workload 1", null)]
    [InlineData("7 --workload", null)]
    [InlineData("seven", null)]
    public void SeedEntry_Line_IsReadWithItsWorkload(string line, string? expected) =>
        (SeedEntry.Parse(line)?.ToString()).ShouldBe(expected);

    [Theory, InlineData("store"), InlineData("distributor"), InlineData("nodes"), InlineData("streams"), InlineData("restores")]
    public async Task Run_OneSeed_DoesSomethingAndRepeats(string workload)
    {
        var (exitCode, output) = await SimulatorProcess.RunAsync(
            patience, "run", "--seed", "7", "--seconds", "5", "--workload", workload, "--twice");

        exitCode.ShouldBe(0, output);
        output.ShouldContain("seed 7: " + workload);
        output.ShouldContain(" s simulated in ");
    }

    [Fact]
    public async Task Run_WithGateways_ServesReadsFromTheirCaches()
    {
        var (exitCode, output) = await SimulatorProcess.RunAsync(patience, "run", "--seed", "2", "--workload", "distributor");

        exitCode.ShouldBe(0, output);
        output.ShouldContain("reads from a gateway's memory");
    }

    [Fact]
    public async Task Run_FortyNodes_FormOneClusterInWhichMemberlessNodesWrite()
    {
        var (exitCode, output) = await SimulatorProcess.RunAsync(
            patience, "run", "--seed", "7", "--seconds", "5", "--workload", "nodes", "--members", "40");

        exitCode.ShouldBe(0, output);
        output.ShouldContain("writes acknowledged without a member");
    }

    [Fact]
    public async Task Random_GivenStart_PrintsItAndCoversEveryWorkload()
    {
        var workloads = Enum.GetNames<Runs.WorkloadKind>();

        var (exitCode, output) = await SimulatorProcess.RunAsync(
            patience, "random", $"{workloads.Length}", "--start", "7", "--jobs", "1");

        exitCode.ShouldBe(0, output);
        output.ShouldStartWith("start 7;");
        output.ShouldContain($"{workloads.Length} of {workloads.Length} seeds");
        foreach (var (index, name) in workloads.Index())
            output.ShouldContain($"seeds {7 + index}..{7 + index} --workload {name}");
    }

    [Fact]
    public async Task Seeds_Few_SayHowManySimulatedSecondsASecondOfOneCoreGave()
    {
        var (exitCode, output) = await SimulatorProcess.RunAsync(
            patience, "seeds", "7..8", "--seconds", "2", "--jobs", "1");

        exitCode.ShouldBe(0, output);
        output.ShouldContain("2 of 2 seeds");
        output.ShouldContain(" simulated seconds per second");
    }

    [Fact]
    public async Task Run_Timeline_IsWrittenAsTextAndAsSwimLanes()
    {
        foreach (var name in (string[])["run.txt", "run.html"])
        {
            var path = folder.File(name);
            var (exitCode, output) = await SimulatorProcess.RunAsync(
                patience, "run", "--seed", "7", "--seconds", "2", "--workload", "store", "--timeline", path);

            exitCode.ShouldBe(0, output);
            var text = await File.ReadAllTextAsync(path);
            text.ShouldContain("starts");
            text.Contains("<table>", StringComparison.Ordinal).ShouldBe(name == "run.html");
        }
    }

    [Theory]
    [InlineData("--workload x: must be store, distributor, chains, restores, nodes, entities, databases, shapes, crashes, streams or consumers", "run", "--seed", "1", "--workload", "x")]
    [InlineData("--seconds 0: must be above 0", "run", "--seed", "1", "--seconds", "0")]
    [InlineData("Cannot parse argument 'x' for option '--seconds'", "run", "--seed", "1", "--seconds", "x")]
    [InlineData("Cannot parse argument 'x' for option '--members'", "run", "--seed", "1", "--members", "x")]
    [InlineData("Cannot parse argument 'x' for option '--jobs'", "seeds", "1..2", "--jobs", "x")]
    [InlineData("Cannot parse argument 'x' for option '--seeds'", "mutants", "--seeds", "x")]
    [InlineData("--faults a: must be numbers", "run", "--seed", "1", "--faults", "a")]
    [InlineData("5..2: must be seeds as FIRST..LAST", "seeds", "5..2")]
    [InlineData("--jobs 0: must be from 1 to 256", "seeds", "1..2", "--jobs", "0")]
    [InlineData("timeline could not be written", "run", "--seed", "1", "--seconds", "1", "--timeline", "/nowhere/x.html")]
    public async Task BadInput_OneSentenceAndExitCode2(string expected, params string[] arguments)
    {
        var (exitCode, output) = await SimulatorProcess.RunAsync(patience, arguments);

        exitCode.ShouldBe(2, output);
        output.ShouldContain(expected);
        output.ShouldNotContain("   at ");
    }

    [Fact]
    public async Task Shrink_SeedThatBreaksNothing_SaysSo()
    {
        var (exitCode, output) = await SimulatorProcess.RunAsync(
            patience, "shrink", "--seed", "7", "--seconds", "1", "--workload", "store");

        exitCode.ShouldBe(2);
        output.ShouldContain("there is nothing to shrink");
    }

    private static async Task AllAreCleanAsync(string file, int count, params string[] options)
    {
        var (exitCode, output) = await SimulatorProcess.RunAsync(
            RunLength.Pick(4, 10) * patience, ["seeds", file, "--jobs", RunLength.Pick("1", "2"), "--keep-going", .. options]);

        exitCode.ShouldBe(0, output);
        output.ShouldContain($"{count} of {count} seeds");
    }
}
