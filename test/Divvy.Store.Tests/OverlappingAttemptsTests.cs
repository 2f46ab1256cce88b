using Divvy.Store.Node;

namespace Divvy.Store.Tests;

public sealed class OverlappingAttemptsTests
{
    [Theory]
    [InlineData(0, "the first")]
    [InlineData(1, "the second")]
    public void WaitForFirst_OneAttemptIsStuck_ReturnsTheOther(int ends, string expected)
    {
        List<TaskCompletionSource<string?>> attempts = [];
        var waits = 0;

        var result = OverlappingAttempts.WaitForFirst(
            () =>
            {
                attempts.Add(new());
                if (attempts.Count == 2)
                    attempts[ends].SetResult(expected);
                return attempts[^1].Task;
            },
            isOver: () => ++waits > 100);

        result.ShouldBe(expected);
    }

    [Fact]
    public void WaitForFirst_WhenItIsOver_GivesUp() =>
        OverlappingAttempts.WaitForFirst(() => new TaskCompletionSource<string?>().Task, isOver: () => true).ShouldBeNull();
}
