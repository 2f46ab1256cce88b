using Divvy.TestKit;

namespace Divvy.Simulation.Tests.Commands;

[Trait("Category", "Slow")]
public sealed class ProgramsCommandTests : IDisposable
{
    /// <summary>Other tests share the machine.</summary>
    private static readonly TimeSpan patience = TimeSpan.FromMinutes(RunLength.Pick(40, 150));

    private readonly TempDirectory folder = new();

    public void Dispose() => folder.Dispose();

    /// <summary>The short form takes about a minute of one core.</summary>
    [Fact]
    [Trait("Category", "Essential")]
    public async Task Programs_ManySeeds_FindNoNewFaultAndCoverEveryPair()
    {
        var count = RunLength.Pick(70, 700);
        await File.WriteAllLinesAsync(folder.File("seeds.txt"), Enumerable.Range(1, count).Select(seed => $"{seed}"));

        var (exitCode, output) = await SimulatorProcess.RunAsync(patience, "programs", folder.File("seeds.txt"), "--tries", "100");

        exitCode.ShouldBe(0, output);
        output.ShouldContain($"{count} scripts");
    }

    [Fact]
    public async Task Programs_TooFewSeeds_FailForPairsThatNeverMet()
    {
        var (exitCode, output) = await SimulatorProcess.RunAsync(patience, "programs", "1..1");

        exitCode.ShouldBe(1, output);
        output.ShouldContain("pairs of features never met in one entity");
    }

    [Fact]
    [Trait("Category", "Essential")]
    public async Task Replay_EachKeptScript_HasNoFinding()
    {
        var files = Directory.GetFiles(Path.Combine(Checkout.Root, "sim", "scripts"));

        var (_, output) = await SimulatorProcess.RunAsync(patience, ["replay", .. files]);

        files.Where(file => !output.Contains($"{file}: no finding in ")).ShouldBeEmpty(output);
    }

    [Fact]
    public async Task Shrink_FindingThatTheSeedLacks_SaysSo()
    {
        var (exitCode, output) = await SimulatorProcess.RunAsync(patience, "shrink", "--workload", "entities", "--seed", "1", "--finding", "projections");

        exitCode.ShouldBe(2, output);
        output.ShouldContain("seed 1 has no such finding");
    }

    [Fact]
    public async Task Replay_WithRuns_PrintsTheCommittedTurns()
    {
        await File.WriteAllTextAsync(folder.File("small.txt"), "at 0: call a");

        var (_, output) = await SimulatorProcess.RunAsync(patience, "replay", folder.File("small.txt"), "--runs");

        output.ShouldContain(": committed");
    }

    [Theory]
    [InlineData("at 0: cal a", "line 1: 'cal' is not an instruction")]
    [InlineData("", "the script has no steps")]
    [InlineData(null, "Could not find file")]
    public async Task Replay_BadFile_NamesTheCause(string? text, string cause)
    {
        if (text is not null)
            await File.WriteAllTextAsync(folder.File("script.txt"), text);

        var (exitCode, output) = await SimulatorProcess.RunAsync(patience, "replay", folder.File("script.txt"));

        exitCode.ShouldBe(2, output);
        output.ShouldContain(cause);
    }
}
