using Divvy.TestKit;

namespace Divvy.Entities.Tests.Fixtures;

/// <summary>Waits for the states of a source's partition.</summary>
internal static class Partitions
{
    public static Task ReachesAsync(this SourcePartition partition, long offset) => Eventually.HoldsAsync(async () =>
    {
        var status = await partition.GetStatusAsync();
        (status.Offset, status.Problem).ShouldBe((offset, SourceProblem.None), status.Cause);
    });

    public static Task StopsAsync(this SourcePartition partition, SourceProblem problem, string cause) => Eventually.HoldsAsync(async () =>
    {
        var status = await partition.GetStatusAsync();
        status.Problem.ShouldBe(problem, status.Cause);
        status.Cause.ShouldContain(cause);
    });
}
