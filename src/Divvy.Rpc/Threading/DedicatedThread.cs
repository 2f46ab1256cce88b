namespace Divvy.Rpc.Threading;

/// <summary>Runs blocking work on a thread of its own, so that it continues while the thread pool is starved.</summary>
internal static class DedicatedThread
{
    /// <summary>Starts the work. Code that awaits the task continues on the thread pool.</summary>
    public static Task Run(string name, Action work) => Run(name, () =>
    {
        work();
        return true;
    });

    /// <inheritdoc cref="Run(string, Action)"/>
    public static Task<T> Run<T>(string name, Func<T> work)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        var thread = new Thread(() => Complete(done, work)) { Name = name, IsBackground = true };
        thread.UnsafeStart();
        return done.Task;
    }

    private static void Complete<T>(TaskCompletionSource<T> done, Func<T> work)
    {
        using var urgent = UrgentThreads.Shared.Join();
        try
        {
            done.SetResult(work());
        }
        catch (OperationCanceledException canceled)
        {
            done.SetCanceled(canceled.CancellationToken);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            done.SetException(failure);
        }
    }
}
