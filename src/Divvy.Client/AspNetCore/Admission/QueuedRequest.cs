using Divvy.Client.Overload;

namespace Divvy.Client.AspNetCore.Admission;

/// <summary>A request that waits for a thread. It goes on in the one that completes its task; false: it was
/// dropped.</summary>
internal sealed class QueuedRequest(long dueMs, CancellationToken aborted) : TaskCompletionSource<bool>, IQueuedWork
{
    public long DueMs => dueMs;

    public bool IsCancelled => aborted.IsCancellationRequested;

    public void Run() => SetResult(true);

    public void Drop() => SetResult(false);
}
