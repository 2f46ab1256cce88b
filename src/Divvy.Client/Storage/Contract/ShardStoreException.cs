using Divvy.Client.Calls;

namespace Divvy.Client.Storage;

/// <summary>A read or write of a <see cref="ShardStore"/> failed.</summary>
public sealed class ShardStoreException : Exception, IStoreFailure
{
    public ShardStoreException(ShardStoreFailure failure, string message)
        : this(failure, message, null)
    {
    }

    public ShardStoreException(ShardStoreFailure failure, string message, Exception? innerException)
        : base(LogText.Escape(message), innerException) => Failure = failure;

    public ShardStoreFailure Failure { get; }

    /// <summary>Whether nothing was written, and nothing will be until an operator resumes the namespace.</summary>
    internal bool AwaitsResume { get; init; }

    byte IStoreFailure.StoreCode => (byte)(Failure + 1);
}
