namespace Divvy.Client.Hosting;

/// <summary>Removes what flows with a caller, such as its <see cref="AsyncLocal{T}"/> values.</summary>
internal static class AmbientContext
{
    private static ExecutionContext? empty;

    /// <summary>Call it in an async method, which restores the previous context for its caller.</summary>
    public static void Clear()
    {
        ExecutionContext.Restore(empty ??= CaptureEmptyContext());
        SynchronizationContext.SetSynchronizationContext(null);
    }

    /// <summary>The runtime has no public empty context, but a thread that inherits none starts with it.</summary>
    private static ExecutionContext CaptureEmptyContext()
    {
        ExecutionContext? captured = null;
        var thread = new Thread(() => captured = ExecutionContext.Capture());
        thread.UnsafeStart();
        thread.Join();
        return captured!;
    }
}
