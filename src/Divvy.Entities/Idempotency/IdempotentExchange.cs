using Divvy.Client.Hosting;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Timeouts;

namespace Divvy.Entities;

/// <summary>One HTTP request with an idempotency key, on its way through an endpoint. It holds back the response until
/// a <see cref="HandlerClaim"/> has stored it, or sends the response to an earlier request instead.</summary>
/// <param name="context">The request.</param>
/// <param name="settings">Its endpoint.</param>
/// <param name="homes">The namespaces that keep records.</param>
/// <param name="fingerprint">Of its method, path, query and body.</param>
internal sealed class IdempotentExchange(
    HttpContext context, IdempotentEndpoint settings, RecordHomes homes, ByteString fingerprint)
    : IKeyedExchange, IDisposable
{
    private readonly CancellationToken clientLeft = context.RequestAborted;
    private readonly EntityTransport home = homes.Current;
    private readonly StoreReceipt? receipt = StoreReceipt.For(context);

    /// <summary>A client that has given up will repeat the request, and needs the response then. So its leaving does
    /// not cancel the endpoint.</summary>
    private readonly CancellationTokenSource aborted = CancellationTokenSource.CreateLinkedTokenSource(
        RequestKey.Current?.OwnershipEnded ?? default,
        context.Features.Get<IHttpRequestTimeoutFeature>()?.RequestTimeoutToken ?? default);

    private readonly List<CancellationTokenRegistration> links = [];
    private ResponseCapture capture = null!;

    /// <summary>Null: the filters have not reached the handler.</summary>
    private HandlerClaim? claim;

    private RepeatResponse? rejection;

    /// <summary>Null: the endpoint keeps its keys at an entity.</summary>
    private KeyedRequest? request;

    /// <summary>Null: the handler has not begun, or does not run.</summary>
    public RequestAttempt? Attempt => claim?.Attempt;

    /// <summary>The declaration of the caller under which the request has its record.</summary>
    public Func<HttpContext, string?>? Scope { get; init; } = settings.Scope;

    /// <summary>Not null: it replaces whatever the endpoint responds.</summary>
    private RepeatResponse? Repeat => rejection ?? claim?.Repeat;

    public async Task RunAsync(RequestDelegate endpoint)
    {
        Begin();
        await EndAsync(InvokeAsync(endpoint)).ConfigureAwait(false);
    }

    /// <summary>Holds back the response from here on.</summary>
    public void Begin()
    {
        capture = new(context.Response, beginStreaming: () => CancelWith(clientLeft));
        context.Response.Body = capture;
    }

    /// <summary>Replaces the response of a request that has no record.</summary>
    public void Reject(RepeatResponse response)
    {
        rejection = response;
        capture.IsDiscarded = true;
    }

    /// <summary>Waits for the endpoint, and then stores and sends the response.</summary>
    public async Task EndAsync(Task endpoint)
    {
        try
        {
            await CaptureAsync(endpoint).ConfigureAwait(false);
        }
        catch (Exception) when (Repeat is not null)
        {
            // A filter has let the request pass, and has then failed on the handler's missing result.
        }
        catch (Exception failure) when (claim?.Attempt is not null)
        {
            await claim.FailAsync(failure).ConfigureAwait(false);
            throw;
        }

        if (Repeat is { } repeat)
        {
            RequestTelemetry.Count(home.Namespace, repeat.Outcome);
            context.Response.ContentType = null;
            context.Response.ContentLength = null;
            await repeat.WriteAsync(context).ConfigureAwait(false);
            return;
        }

        // The response is sent only afterwards, so a repeat gets the same one, unless storing has failed.
        if (claim?.Attempt is not null)
            await claim.CompleteAsync(capture.ToStored).ConfigureAwait(false);
        await capture.SendAsync(clientLeft).ConfigureAwait(false);
    }

    /// <summary>Runs the handler, unless the request is a repeat. All other filters have let it pass.</summary>
    public ValueTask<object?> RunHandlerAsync(Func<ValueTask<object?>> handler)
    {
        // ASP.NET Core has failed to bind a parameter, and will skip the handler.
        var isSkipped = claim is null && context.Response.StatusCode >= StatusCodes.Status400BadRequest;
        return isSkipped ? handler() : ClaimAndRunAsync(handler);
    }

    /// <summary>Runs code whose calls are journaled, unless the request is a repeat.</summary>
    public async ValueTask<object?> ClaimAndRunAsync(Func<ValueTask<object?>> handler)
    {
        // A filter can call the handler again.
        if (claim?.Attempt is null && claim?.Repeat is null)
            await ClaimAsync().ConfigureAwait(false);
        if (claim!.Attempt is null)
            return Results.Empty;
        KeyedRequest.EnterHandler(claim.Attempt);
        receipt?.IsTracking = true;
        var result = await claim.Attempt.Thread.Begin(handler).ConfigureAwait(false);
        request?.Attempt = claim.Attempt;
        request?.Result = result;
        return result;
    }

    public void Dispose()
    {
        links.ForEach(link => link.Dispose());
        aborted.Dispose();
        claim?.Dispose();
    }

    private async Task InvokeAsync(RequestDelegate endpoint)
    {
        request = new(() => Search().FilterName);
        request.Enter();
        receipt?.Enter();
        context.Features.Set<IKeyedExchange>(this);
        context.RequestAborted = aborted.Token;
        try
        {
            await settings.InvokeAsync(this, endpoint, context).ConfigureAwait(false);
        }
        finally
        {
            await (Attempt?.SendRemainingAsync() ?? Task.CompletedTask).ConfigureAwait(false);
            request.End();
            context.Features.Set<IKeyedExchange>(null);
        }
    }

    private async Task CaptureAsync(Task endpoint)
    {
        var response = context.Response;
        try
        {
            await endpoint.ConfigureAwait(false);
            await response.BodyWriter.FlushAsync(CancellationToken.None).ConfigureAwait(false);
            aborted.Token.ThrowIfCancellationRequested();
        }
        finally
        {
            receipt?.IsTracking = false;
            response.Body = capture.Wire;
            context.RequestAborted = clientLeft;
        }
    }

    private async Task ClaimAsync()
    {
        claim?.Dispose();
        claim = new(context, homes, home, receipt, Search());
        await claim.BeginAsync(clientLeft).ConfigureAwait(false);
        capture.IsDiscarded = claim.Repeat is not null;
        claim.Attempt?.ClientLeft = clientLeft;
        CancelWith(claim.Attempt?.Superseded ?? default);
    }

    private void CancelWith(CancellationToken token) =>
        links.Add(token.UnsafeRegister(_ => aborted.CancelSafely(), null));

    private RecordSearch Search() => new(context, Scope, fingerprint, home);
}
