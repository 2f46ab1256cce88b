using Divvy.Client.AspNetCore.Forwarding;
using Divvy.TestKit;

namespace Divvy.Client.Tests.AspNetCore;

public sealed class AttemptDeadlinesTests
{
    private static readonly TimeSpan second = TimeSpan.FromSeconds(1);

    private readonly ManualTimeProvider time = new();

    [Fact]
    public void Attempts_WithOneTimer_AreCancelledEachAtItsOwnTime()
    {
        var deadlines = new AttemptDeadlines(time);
        var attempts = new[] { 4, 2, 2, 2 }.Select(seconds => deadlines.Begin(seconds * second)).ToList();
        time.ArmedTimers.ShouldBe(1);
        time.Advance(second);
        attempts[2].NoteProgress();
        attempts[3].StopWatching();

        foreach (var expected in new[] { "-x--", "-xx-", "xxx-", "xxx-" })
        {
            time.Advance(second);
            string.Concat(attempts.Select(attempt => attempt.Source.IsCancellationRequested ? 'x' : '-')).ShouldBe(expected);
        }
    }

    [Fact]
    public void Attempt_AfterAnother_AllocatesNothing_UnlessThatWasCancelled()
    {
        var deadlines = new AttemptDeadlines(time);
        deadlines.Begin(second).Dispose();

        var before = GC.GetAllocatedBytesForCurrentThread();
        var reused = deadlines.Begin(second);
        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBe(0);

        reused.Source.Cancel();
        reused.Dispose();
        deadlines.Begin(second).Source.IsCancellationRequested.ShouldBeFalse();
    }
}
