using Divvy.StorageFormats;

namespace Divvy.Entities.Tests;

public sealed class WorkMachineTests
{
    [Fact]
    public void Next_ForEveryStateAndInput_IsWhatTheDesignPageSays()
    {
        var rows = File.ReadLines(Path.Combine(AppContext.BaseDirectory, "entities.md"))
            .SkipWhile(line => !line.StartsWith("| Input |", StringComparison.Ordinal)).Skip(2).TakeWhile(line => line is not "")
            .Select(line => line.Split('|', StringSplitOptions.TrimEntries)[1..^1]).ToList();
        bool[] both = [false, true];
        var cases =
            from kind in Enum.GetValues<WorkKind>()
            from phase in Enum.GetValues<WorkPhase>()
            from hasResultHandler in both
            from hasFailureHandler in both
            from canPark in both
            from isFormer in both
            from isHalfDone in both
            from input in Enum.GetValues<WorkInput>()
            select (new WorkState(kind, phase, hasResultHandler, hasFailureHandler, canPark) { IsOfFormerIncarnation = isFormer, IsHalfDone = isHalfDone }, input);

        foreach (var (work, input) in cases)
        {
            var row = rows.First(row => Lists(row[0], input) && Lists(row[1], work.Phase) && Lists(row[2], work.Kind) && Holds(row[3], work));
            $"{WorkMachine.Next(work, input)}".ShouldBe(row[4], $"{input} of {work}");
        }
    }

    private static bool Lists(string cell, Enum value) => cell is "" || cell.Split(", ").Contains($"{value}");

    private static bool Holds(string condition, WorkState work) => condition switch
    {
        "" => true,
        "It has a result handler." => work.HasResultHandler,
        "It has a failure handler." => work.HasFailureHandler,
        "It has no failure handler." => !work.HasFailureHandler,
        "It is half done." => work.IsHalfDone,
        "It is half done, and has a failure handler." => work is { IsHalfDone: true, HasFailureHandler: true },
        "It cannot be parked." => !work.CanPark,
        "It is of a former incarnation." => work.IsOfFormerIncarnation,
        _ => throw new FormatException(condition),
    };
}
