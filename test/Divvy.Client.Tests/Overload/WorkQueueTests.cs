using Divvy.Client.Overload;
using Divvy.TestKit;

namespace Divvy.Client.Tests.Overload;

public sealed class WorkQueueTests
{
    private readonly ManualTimeProvider time = new();
    private readonly Queue<IThreadPoolWorkItem> pool = [];
    private readonly List<string> happened = [];
    private readonly WorkQueue queue;

    public WorkQueueTests() => queue = new WorkQueue(time, pool.Enqueue);

    [Theory]
    [InlineData(0, "a ran, b dropped, c ran")]
    [InlineData(500, "c ran, b dropped, a ran")]
    [InlineData(1_000, "a dropped, b dropped, c ran")]
    public void Execute_AfterAWait_RunsWhatHasTheBestProspects(int waitMs, string expected)
    {
        queue.Add(new Work("a", DueMs: 1_000, IsCancelled: false, happened));
        queue.Add(new Work("b", DueMs: 5_000, IsCancelled: true, happened));
        queue.Add(new Work("c", DueMs: 5_000, IsCancelled: false, happened));
        time.Advance(TimeSpan.FromMilliseconds(waitMs));

        while (pool.TryDequeue(out var item))
        {
            pool.ShouldBeEmpty("heartbeats would stand behind it");
            item.Execute();
        }

        string.Join(", ", happened).ShouldBe(expected);
    }

    private sealed record Work(string Name, long DueMs, bool IsCancelled, List<string> Happened) : IQueuedWork
    {
        public void Run() => Happened.Add($"{Name} ran");

        public void Drop() => Happened.Add($"{Name} dropped");
    }
}
