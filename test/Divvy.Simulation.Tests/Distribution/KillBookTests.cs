using Divvy.Rpc.Sharding;
using Divvy.Simulation.Runs;
using Divvy.Simulation.World;

namespace Divvy.Simulation.Tests.Distribution;

public sealed class KillBookTests
{
    /// <summary>Each word is a process that ends, and says what the work was doing there.</summary>
    [Theory]
    [InlineData("absent running executing", true)]
    [InlineData("running executing", false)]
    [InlineData("absent absent executing", false)]
    [InlineData("absent running absent executing", false)]
    [InlineData("absent running waiting", false)]
    [InlineData("absent batched executing", false)]
    [InlineData("absent running executing", false, false)]
    [InlineData("absent running executing", false, true, 0)]
    public void TryExcuse_OnlyTheEvidenceOfDeadlyWork(string series, bool isExplained, bool areKilled = true, int secondsApart = 1)
    {
        var world = new SimWorld(seed: 1, keepTrace: false);
        var work = new WorkName { Kind = RunKind.Message, Key = "shop", Method = "Catalog.Index" };
        var book = new KillBook();

        foreach (var (index, state) in series.Split(' ').Index())
        {
            var process = world.Start($"node-{index}");
            book.NoteSent(process, ListOf(work, state));
            if (areKilled)
                process.Crash();
            else
                process.Exit();
            book.NoteEnd(process, TimeSpan.FromSeconds(index * secondsApart));
        }

        book.TryExcuse(work.Text).ShouldBe(isExplained);
        book.TryExcuse(new WorkName(work) { Key = "other" }.Text).ShouldBeFalse();
    }

    private static RunList ListOf(WorkName work, string state) => state switch
    {
        "absent" => new(),
        "running" or "batched" => new() { Running = { new WorkId(work.Id) { IsInBatch = state is "batched" } } },
        _ => new() { Trials = { new Trial { Work = work, IsExecuting = state is "executing" } } },
    };
}
