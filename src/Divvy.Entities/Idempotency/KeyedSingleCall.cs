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
    /// <summary>Null: the request has no record.</summary>
    private IdempotentExchange? recorded;

    private string? key;
    private bool isKeyReused;

    /// <summary>Not null: the request has a record, and its handler runs.</summary>
    public RequestAttempt? Attempt => recorded?.Attempt;

    public async Task RunAsync(RequestDelegate endpoint)
    {
        var request = new KeyedRequest(() => Search().FilterName);
        request.Enter();
        context.Features.Set<IKeyedExchange>(this);
        var running = InvokeAsync(endpoint);
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        request.End();
        context.Features.Set<IKeyedExchange>(null);
        using (recorded)
            await (recorded?.EndAsync(running) ?? running).ConfigureAwait(false);
    }

    public async ValueTask<object?> RunHandlerAsync(Func<ValueTask<object?>> handler)
    {
        key = RequestKeys.WithCaller(context, settings.Scope is { } scope ? scope(context) ?? "" : null)
            ?? throw new InvalidOperationException(
                "A user is signed in, but has none of the claims sub, NameIdentifier, oid, Name, client_id and appid."
                    + " Declare the caller of an idempotency key with WithIdempotencyKey(context => ...).");
        try
        {
            return await new SingleCall(context, settings.Route!, this).RunAsync(handler).ConfigureAwait(false);
        }
        catch (AnsweredException)
        {
            return Results.Empty;
        }
        catch (EntityException failure) when (isKeyReused && failure.Failure == EntityFailure.KeyReused)
        {
            await RepeatResponse.OtherCall.WriteAsync(context).ConfigureAwait(false);
            return Results.Empty;
        }
    }

    /// <summary>Sends the handler's call.</summary>
    public async ValueTask<EntityReply> SendAsync(OutgoingCall call, CancellationToken cancellation)
    {
        var transport = call.Transport;
        await transport.GreetOwnersAsync().ConfigureAwait(false);
        if (recorded is not null || transport.OlderInstances.MayNeedRecords)
            return await SendWithRecordAsync(call, cancellation).ConfigureAwait(false);
        var name = EntityCallContext.NameOfKey(call.Call.Invocation.Context, key!);
        var reply = await SendWithKeyAsync(call, new() { Name = name }, cancellation).ConfigureAwait(false);
        if (reply.Outcome == Outcome.NeedsCheck)
        {
            if (reply.HasOlderCallers)
                transport.OlderInstances.NoteNeedOfRecords();
            if (reply.HasOlderCallers || await Search().ExistsAsync().ConfigureAwait(false))
                return await SendWithRecordAsync(call, cancellation).ConfigureAwait(false);
            var isChecked = new Once { Name = name, IsChecked = true };
            reply = await SendWithKeyAsync(call, isChecked, cancellation).ConfigureAwait(false);
        }

        isKeyReused = reply is { Outcome: Outcome.KeyReused, MayHaveRun: false };
        RequestTelemetry.Count(transport.Namespace, OutcomeOf(reply));
        if (reply is { IsRepeat: true, IsDone: true } && !context.Response.HasStarted)
            context.Response.Headers[RepeatResponse.ReplayedHeader] = "true";
        return reply;
    }

    /// <summary>Each call takes its own slot, so it is a copy.</summary>
    private static ValueTask<EntityReply> SendWithKeyAsync(OutgoingCall call, Once once, CancellationToken cancellation)
    {
        once.IsOfRequest = true;
        var keyed = call with { Call = new() { Invocation = call.Call.Invocation, Once = once } };
        return keyed.SendAloneAsync(cancellation);
    }

    private static string OutcomeOf(EntityReply reply) => reply switch
    {
        { IsDone: true } => reply.IsRepeat ? "replayed" : "completed",
        { Outcome: Outcome.KeyReused } => "reused",
        { Outcome: Outcome.IsUnknown } => "unknown",
        { Outcome: Outcome.Overloaded or Outcome.Full, MayHaveRun: false } => "rejected",
        _ => "failed",
    };

    private async Task InvokeAsync(RequestDelegate endpoint)
    {
        try
        {
            await settings.InvokeAsync(this, endpoint, context).ConfigureAwait(false);
        }
        finally
        {
            await (Attempt?.SendRemainingAsync() ?? Task.CompletedTask).ConfigureAwait(false);
        }
    }

    private async ValueTask<EntityReply> SendWithRecordAsync(OutgoingCall call, CancellationToken cancellation)
    {
        if (recorded is null)
        {
            recorded = new(context, settings, homes, RequestFingerprint.Of(context.Request, body));
            recorded.Begin();
        }

        var result = await recorded.ClaimAndRunAsync(CallAsync).ConfigureAwait(false);
        return result as EntityReply ?? throw new AnsweredException();

        async ValueTask<object?> CallAsync() =>
            await Attempt!.CallAsync(Attempt.InEra(call), cancellation).ConfigureAwait(false);
    }

    private RecordSearch Search() =>
        new(context, settings.Scope, RequestFingerprint.Of(context.Request, body), homes.Current);

    /// <summary>Ends a handler whose response is replaced, whatever it does with this exception.</summary>
    private sealed class AnsweredException()
        : OperationCanceledException("The record of an earlier request with this key decides the response.");
}
