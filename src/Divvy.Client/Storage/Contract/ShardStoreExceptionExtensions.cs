using Divvy.Client.Calls;

namespace Divvy.Client.Storage;

/// <summary>Identifies <see cref="ShardStore"/> failures, including those in a remote call handler.</summary>
public static class ShardStoreExceptionExtensions
{
    /// <summary>Gets the failure reason of a <see cref="ShardStoreException"/>, including one that caused a
    /// <see cref="ShardCallException"/> in its handler. Returns null for any other exception.</summary>
    public static ShardStoreFailure? GetStoreFailure(this Exception exception) =>
        exception is IStoreFailure { StoreCode: > 0 and var code } ? (ShardStoreFailure)(code - 1) : null;
}
