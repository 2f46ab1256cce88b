namespace Divvy.Client.Storage;

/// <summary>A read or write of a <see cref="ShardStore"/> failed.</summary>
public sealed class ShardStoreException(ShardStoreFailure failure, string message) : Exception(message)
{
    public ShardStoreFailure Failure { get; } = failure;
}
