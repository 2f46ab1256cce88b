namespace Divvy.Entities.Tests;

public sealed class IdleBudgetTests
{
    private const int ObjectBytes = 512;

    private readonly IdleBudget budget = new(64 << 20);

    [Fact]
    public void Job_ThatVisitsEachEntityOnce_LeavesTheRoomToThoseInUse()
    {
        for (var number = 0; number < 200_000; number++)
            Load($"visited-{number}");

        // A few keys have the same mark as another.
        budget.Bytes.ShouldBeInRange(IdleBudget.OpenBytes, IdleBudget.OpenBytes + (10 * ObjectBytes));
        Load("used").ShouldBeFalse();
        Load("used").ShouldBeTrue();
    }

    [Fact]
    public void Entities_ThatAreUsedInTurnsAndFit_NearlyAllStayAfterAFewUses()
    {
        var outside = Enumerable.Range(0, 100_000).Select(number => $"key-{number}").ToList();

        for (var round = 0; round < 6; round++)
            outside.RemoveAll(Load);

        outside.Count.ShouldBeLessThan(1000);
    }

    private bool Load(string key)
    {
        var stays = budget.Add(ObjectBytes, key);
        if (!stays)
            budget.Add(-ObjectBytes);
        return stays;
    }
}
