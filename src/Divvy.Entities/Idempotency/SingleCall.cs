using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Microsoft.AspNetCore.Http;

namespace Divvy.Entities;

/// <summary>One run of a handler that is declared to make one call to one entity (E37 in docs/design/entities.md). It
/// rejects all that a repeat would not recognize, whether or not the request has a key. Thread-safe.</summary>
/// <param name="context">The request.</param>
/// <param name="route">The entity.</param>
/// <param name="keyed">Sends the call with the request's key; null: it has none.</param>
internal sealed class SingleCall(HttpContext context, EntityRoute route, KeyedSingleCall? keyed)
{
    private const string Advice =
        " Move that into the entity's method, or call WithIdempotencyKey() without an argument on this endpoint.";

    private static readonly AsyncLocal<SingleCall?> ambient = new();

    private readonly string? endpoint = context.GetEndpoint()?.DisplayName;

    /// <summary>It has made its call, or has waited for something. Either could decide about a later call.</summary>
    private bool hasAsked;

    /// <summary>Completes when its call with the request's key has ended; null: it can still begin one.</summary>
    private Task? sending;

    private volatile bool hasEnded;
    private volatile bool mayHaveChanged;
    private volatile InvalidOperationException? violation;

    /// <summary>The run that has started the current code.</summary>
    public static SingleCall? Current => ambient.Value;

    public bool HasEnded => hasEnded;

    /// <summary>Not null: the request has a record after all.</summary>
    public RequestAttempt? Attempt => keyed?.Attempt;

    /// <summary>From here on, this flow of control belongs to no such run.</summary>
    public static void Leave()
    {
        if (ambient.Value is not null)
            ambient.Value = null;
    }

    /// <exception cref="InvalidOperationException">The handler has broken a rule, even if it has caught that.
    /// </exception>
    public async ValueTask<object?> RunAsync(Func<ValueTask<object?>> handler)
    {
        ambient.Value = this;
        if (RequestKey.Current is { } request)
            ShardStore.AfterChanges(_ => RejectWrite(request));
        try
        {
            var result = await handler().ConfigureAwait(false);
            return violation is null ? result : throw violation;
        }
        catch (Exception failure) when (mayHaveChanged && PartialEffects.AreHiddenBy(failure))
        {
            throw PartialEffects.Report(failure);
        }
        finally
        {
            hasEnded = true;
            // That call uses the request, which the server would reuse for the next one.
            if (Interlocked.CompareExchange(ref sending, Task.CompletedTask, null) is { } call)
                await call.ConfigureAwait(false);
        }
    }

    /// <summary>Makes the handler's call, or one of the waits that can follow it.</summary>
    public async ValueTask<EntityReply> SendAsync(OutgoingCall call, CancellationToken cancellation)
    {
        if (hasEnded)
            return await call.SendAfterRunAsync("the request", cancellation).ConfigureAwait(false);
        var isFirst = !Interlocked.Exchange(ref hasAsked, true);
        if (call.IsWait)
            return await call.SendAloneAsync(cancellation).ConfigureAwait(false);
        if (!isFirst)
            throw Reject($"{call} is its second call, or follows a wait. It was not made.{Advice}");
        if (!route.IsTargetOf(call, context))
            throw Reject($"it calls {call}. That call was not made.{Advice}");
        if (call.Call.Once is not null)
            throw Reject($"{call} has a key of its own, which would replace the request's. It was not made.{Advice}");
        if (keyed is not null && call.IsReadOnly)
            call = call with { StaysRead = true };
        var ended = keyed is null || call.IsReadOnly ? null : new TaskCompletionSource();
        if (ended is not null && Interlocked.CompareExchange(ref sending, ended.Task, null) is not null)
            throw call.RejectAfterRun("the request");
        try
        {
            var replying = ended is null ? call.SendAloneAsync(cancellation) : keyed!.SendAsync(call, cancellation);
            var reply = await replying.ConfigureAwait(false);
            mayHaveChanged = !call.IsReadOnly && reply.IsDone;
            return reply;
        }
        finally
        {
            ended?.SetResult();
        }
    }

    /// <summary>Returns the exception to throw.</summary>
    public InvalidOperationException RejectIdentifier(string member) =>
        Reject($"it uses {member}, which would differ in a repeat.{Advice}");

    private void RejectWrite(RequestKey request)
    {
        // Not in the handler of a call that the endpoint makes within this process.
        if (!hasEnded && RequestKey.Current == request)
            throw Reject($"it writes to the ShardStore, which a repeat would do again.{Advice}");
    }

    private InvalidOperationException Reject(string reason)
    {
        var error = new InvalidOperationException(
            LogText.Escape($"'{endpoint}' is declared to make one call, to {route}, but {reason}"));
        violation ??= error;
        return error;
    }
}
