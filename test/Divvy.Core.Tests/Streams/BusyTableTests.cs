using Divvy.Core.Streams;

namespace Divvy.Core.Tests.Streams;

/// <summary>A worker adds nothing to the load of a table that is slow.</summary>
public sealed class BusyTableTests
{
    private readonly LeaseMachine machine = new(new LeaseSettings("a"), TimeSpan.Zero);

    [Theory]
    [InlineData(30, 0, 0.8)]
    [InlineData(30, 0.5, 2)]
    [InlineData(500, 0, 2)]
    [InlineData(5000, 2, 4.5)]
    public void Step_TableIsLargeOrSlow_ReadsItLessOften(int leases, double took, double next)
    {
        machine.Step(At(10));
        machine.See(Rows(leases, "b"), [], At(10), At(10 + took));

        machine.Step(At(10 + next - 0.01)).ShouldNotContain(new LeaseAction.ReadTable());
        machine.Step(At(10 + next + 0.01)).ShouldContain(new LeaseAction.ReadTable());
    }

    [Fact]
    public void Step_TableWasNotReadForLong_TakesNothingThatOnlySeemsSilent()
    {
        machine.See(Rows(1, "b"), [], At(0), At(0));

        Takes(11).ShouldBeEmpty();
        machine.See(Rows(1, "b"), [], At(11), At(11));
        Takes(11).Count.ShouldBe(1);
    }

    [Fact]
    public void Step_HundredsAreFree_TakesTheNextTenWhenTheLastAreAnswered()
    {
        machine.See(Rows(500, null), [], At(2), At(2));

        var first = Takes(2);
        first.ForEach(take => machine.Completed(take, LeaseOutcome.Applied, null, At(2), At(2)));

        (first.Count, Takes(2).Count).ShouldBe((10, 10));
    }

    private static TimeSpan At(double seconds) => TimeSpan.FromSeconds(seconds);

    private static List<StreamLease> Rows(int count, string? owner) =>
        [.. Enumerable.Range(0, count).Select(number => new StreamLease($"s{number:0000}") { Owner = owner })];

    private List<LeaseWrite> Takes(double seconds) =>
        [.. machine.Step(At(seconds)).OfType<LeaseAction.Write>().Select(write => write.Change)];
}
