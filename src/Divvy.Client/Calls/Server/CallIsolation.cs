using Divvy.Client.Hosting;
using Divvy.Client.Http;

namespace Divvy.Client.Calls.Server;

/// <summary>Separates a handler's code from everything ambient of its caller or its connection, such as the
/// <c>HttpContext</c>, the culture, logging scopes and <see cref="AsyncLocal{T}"/> values.</summary>
internal static class CallIsolation
{
    /// <summary>Keeps only the shard and key that the code runs in. Call it in an async method, which restores the
    /// previous context for its caller.</summary>
    public static void Enter()
    {
        var scope = ShardScope.Capture();
        var key = RequestKey.Current;
        AmbientContext.Clear();
        ShardScope.Restore(scope);
        RequestKey.Restore(key);
    }
}
