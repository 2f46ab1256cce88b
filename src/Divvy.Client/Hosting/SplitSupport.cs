using Divvy.Core.Identity;

namespace Divvy.Client.Hosting;

/// <summary>Tells whether an application is written for shards that are split (R34 in docs/design/handoff.md).
/// </summary>
internal static class SplitSupport
{
    /// <summary>A handler may transfer state, or store it by <see cref="ShardId"/>, and a split would lose both. So it
    /// must implement <see cref="IShardHandler.InheritAsync"/>, unless it implements nothing.</summary>
    public static bool IsDeclaredBy(IShardHandler handler)
    {
        if (handler is IHandlerWrapper wrapper)
            return wrapper.Wrapped.All(IsDeclaredBy);
        Delegate[] others = [handler.PrepareAddAsync, handler.AddAsync, handler.PrepareDropAsync, handler.DropAsync];
        return IsImplemented(handler.InheritAsync) || !others.Any(IsImplemented);
    }

    private static bool IsImplemented(Delegate method) => method.Method.DeclaringType != typeof(IShardHandler);
}
