using Divvy.Client.Calls.Json;

namespace Divvy.Client.Calls;

/// <summary>The exception that is thrown when a call to a shard fails.</summary>
/// <param name="failure">The reason for the failure.</param>
/// <param name="message">A message that names the reason, the call, its key and the instance.</param>
/// <param name="mayHaveRun">Whether the handler may have started.</param>
/// <param name="inner">The underlying exception in this process.</param>
public class ShardCallException(
    ShardCallFailure failure, string message, bool mayHaveRun, Exception? inner = null)
    : Exception(message, inner), IStoreFailure
{
    public ShardCallFailure Failure => failure;

    /// <summary>Whether the handler may have started. If false, any call is safe to retry.</summary>
    public bool MayHaveRun => mayHaveRun;

    byte IStoreFailure.StoreCode => StoreCode;

    internal byte StoreCode { get; init; }

    /// <summary>The name of the error's type, if the exception carries one.</summary>
    internal virtual string? ErrorName => null;
}

/// <summary>An error that a handler throws and its caller catches. The request type declares it with
/// <see cref="ShardCallErrorAttribute{TError}"/>.</summary>
/// <param name="error">The error. The caller receives a copy.</param>
/// <param name="message">Default: the error as text.</param>
public sealed class ShardCallException<TError>(TError error, string? message = null)
    : ShardCallException(ShardCallFailure.HandlerFailed, message ?? $"{error}", mayHaveRun: true)
{
    public TError Error { get; } = error;

    internal override string ErrorName => TypeNames.Of(typeof(TError));
}
