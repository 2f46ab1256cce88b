using Divvy.Client.Hosting;
using Divvy.Client.Http;

namespace Divvy.Client.Calls.Server;

/// <summary>Separates a handler's code from everything ambient of its caller or its connection, such as the
/// <c>HttpContext</c>, the culture, logging scopes and <see cref="AsyncLocal{T}"/> values.</summary>
internal static class CallIsolation
{
    private static ExecutionContext? empty;

    /// <summary>Keeps only the shard and key that the code runs in. Call it in an async method, which restores the
    /// previous context for its caller.</summary>
    public static void Enter()
    {
        var scope = ShardScope.Capture();
        var key = RequestKey.Current;
        ExecutionContext.Restore(empty ??= CaptureEmptyContext());
        SynchronizationContext.SetSynchronizationContext(null);
        ShardScope.Restore(scope);
        RequestKey.Restore(key);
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
