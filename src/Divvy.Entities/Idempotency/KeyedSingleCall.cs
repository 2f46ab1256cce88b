using Divvy.Entities.Protocol;
using Microsoft.AspNetCore.Http;

namespace Divvy.Entities;

/// <summary>One HTTP request with an idempotency key, on its way through an endpoint that keeps its keys at an entity
/// (E37 in docs/design/entities.md). It gives the handler's call the key, and stores nothing else.</summary>
/// <remarks>If a repeat can reach an instance that looks only for records, or if the request has a record from before
/// its endpoint was changed, it continues as an <see cref="IdempotentExchange"/>.</remarks>
/// <param name="context">The request.</param>
/// <param name="settings">Its endpoint.</param>
/// <param name="homes">The namespaces that keep records.</param>
/// <param name="body">Its body.</param>
internal sealed class KeyedSingleCall(
    HttpContext context, IdempotentEndpoint settings, RecordHomes homes, ReadOnlyMemory<byte> body) : IKeyedExchange
{
    /// <summary>Null: the request has no record, and its response is not replaced.</summary>
    private IdempotentExchange? recorded;

    private KeyedRequest request = null!;
    private Once key = null!;
    private bool isKeyReused;

    /// <summary>Not null: the request has a record, and its handler runs.</summary>
    public RequestAttempt? Attempt => recorded?.Attempt;

    public async Task RunAsync(RequestDelegate endpoint)
    {
        request = new(() => Search(settings.Scope).FilterName);
        request.Enter();
        context.Features.Set<IKeyedExchange>(this);
        var running = Start(endpoint);
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (Attempt?.SendRemainingAsync() ?? Task.CompletedTask).ConfigureAwait(false);
        request.End();
        context.Features.Set<IKeyedExchange>(null);
        using (recorded)
            await (recorded?.EndAsync(running) ?? running).ConfigureAwait(false);
    }

    public async ValueTask<object?> RunHandlerAsync(Func<ValueTask<object?>> handler)
    {
        key = RequestKeys.AtEntity(context, settings.Scope, settings.Scope?.Invoke(context) ?? "");
        try
        {
            request.Single = new(context, settings.Route!, this);
            request.Result = await request.Single.RunAsync(handler).ConfigureAwait(false);
            return request.Result;
        }
        catch (AnsweredException)
        {
            return Results.Empty;
        }
        catch (EntityException failure) when (isKeyReused && failure.Failure == EntityFailure.KeyReused)
        {
            BeginExchange(settings.Scope).Reject(RepeatResponse.OtherCall);
            return Results.Empty;
        }
    }

    /// <summary>Sends the handler's call. The request must not end before it does.</summary>
    public async ValueTask<EntityReply> SendAsync(OutgoingCall call, CancellationToken cancellation)
    {
        var transport = call.Transport;
        await transport.GreetOwnersAsync().ConfigureAwait(false);
        if (recorded is not null || transport.OlderInstances.MayNeedRecords)
            return await SendWithRecordAsync(call, settings.Scope, cancellation).ConfigureAwait(false);
        key.RetentionMs = (long)homes.Current.Options.IdempotencyRetention.TotalMilliseconds;
        var reply = await SendWithKeyAsync(call, key, cancellation).ConfigureAwait(false);
        if (reply.Outcome == Outcome.NeedsCheck)
        {
            if (reply.HasOlderCallers)
            {
                transport.OlderInstances.NoteNeedOfRecords();
                return await SendWithRecordAsync(call, settings.Scope, cancellation).ConfigureAwait(false);
            }

            foreach (var scope in EqualScopes())
            {
                if (await Search(scope).ExistsAsync().ConfigureAwait(false))
                    return await SendWithRecordAsync(call, scope, cancellation).ConfigureAwait(false);
            }

            reply = await SendWithKeyAsync(call, new(key) { IsChecked = true }, cancellation).ConfigureAwait(false);
        }

        isKeyReused = reply is { Outcome: Outcome.KeyReused, MayHaveRun: false };
        // The response that rejects it is counted instead.
        if (!isKeyReused)
            RequestTelemetry.Count(transport.Namespace, OutcomeOf(reply));
        if (reply is { IsRepeat: true, IsDone: true } && !context.Response.HasStarted)
            context.Response.Headers[RepeatResponse.ReplayedHeader] = "true";
        return reply;
    }

    /// <summary>Each call takes its own slot, so it is a copy.</summary>
    private static ValueTask<EntityReply> SendWithKeyAsync(OutgoingCall call, Once once, CancellationToken cancellation)
    {
        var keyed = call with { Call = new() { Invocation = call.Call.Invocation, Once = once } };
        return keyed.SendAloneAsync(cancellation);
    }

    private static string OutcomeOf(EntityReply reply) => reply switch
    {
        { IsDone: true } => reply.IsRepeat ? "replayed" : "completed",
        { Outcome: Outcome.IsUnknown } => "unknown",
        { Outcome: Outcome.Overloaded or Outcome.Full, MayHaveRun: false } => "rejected",
        _ => "failed",
    };

    private Task Start(RequestDelegate endpoint)
    {
        try
        {
            return settings.InvokeAsync(this, endpoint, context);
        }
        catch (Exception failure)
        {
            return Task.FromException(failure);
        }
    }

    /// <summary>The declarations that give the request the same key at its entity, but different records.</summary>
    private Func<HttpContext, string?>?[] EqualScopes()
    {
        var isBuiltIn = settings.Scope is null || settings.Scope == IdempotencyScopes.SignedInUser;
        return isBuiltIn && RequestCaller.HasSubject(context.User)
            ? [null, IdempotencyScopes.SignedInUser]
            : [settings.Scope];
    }

    private async ValueTask<EntityReply> SendWithRecordAsync(
        OutgoingCall call, Func<HttpContext, string?>? scope, CancellationToken cancellation)
    {
        var result = await BeginExchange(scope).ClaimAndRunAsync(CallAsync).ConfigureAwait(false);
        return result as EntityReply ?? throw new AnsweredException();

        async ValueTask<object?> CallAsync() =>
            await Attempt!.CallForHandlerAsync(call, cancellation).ConfigureAwait(false);
    }

    private IdempotentExchange BeginExchange(Func<HttpContext, string?>? scope)
    {
        if (recorded is not null)
            return recorded;
        recorded = new(context, settings, homes, RequestFingerprint.Of(context.Request, body)) { Scope = scope };
        recorded.Begin();
        return recorded;
    }

    private RecordSearch Search(Func<HttpContext, string?>? scope) =>
        new(context, scope, RequestFingerprint.Of(context.Request, body), homes.Current);

    /// <summary>Ends a handler whose response is replaced, whatever it does with this exception.</summary>
    private sealed class AnsweredException()
        : OperationCanceledException("The record of an earlier request with this key decides the response.");
}
