using Divvy.Client.Calls.Json;
using Divvy.Client.Calls.Wire;
using Divvy.Client.Framing;

namespace Divvy.Client.Calls;

/// <summary>Turns what a handler has thrown into a response, for local and remote callers alike.</summary>
internal static class HandlerFailures
{
    /// <summary>With the texts of a refusal this fits in one frame, which every caller accepts.</summary>
    private const int MaxErrorBytes = 16 * 1024;

    public static CallRefusal Describe<TRequest>(Exception failure, IShardCallSerializer serializer)
    {
        var detail = $"{TypeNames.Of(failure.GetType())}: {failure.SafeMessage()}";
        if (failure is not ShardCallException { ErrorName: { } name })
            return new CallRefusal(detail) { StoreCode = (failure as IStoreFailure)?.StoreCode ?? 0 };
        using var scratch = Scratch.Rent();
        try
        {
            if (!CallContract<TRequest>.Errors.Any(error => error.TryWrite(failure, serializer, scratch)))
                return new($"{detail} (add [ShardCallError<{name}>] to {TypeNames.Of(typeof(TRequest))})");
        }
        catch (Exception unwritable)
        {
            return new($"{detail} (the error cannot be written: {unwritable.SafeMessage()})");
        }

        return scratch.Written.Length > MaxErrorBytes
            ? new($"{name} has {scratch.Written.Length} bytes, and the limit for an error is {MaxErrorBytes}")
            : new(failure.SafeMessage()) { ErrorName = name, Error = scratch.Written.ToArray() };
    }
}
