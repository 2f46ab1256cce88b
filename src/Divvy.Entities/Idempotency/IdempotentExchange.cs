using Divvy.Client.Hosting;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Timeouts;

namespace Divvy.Entities;

/// <summary>One HTTP request with an idempotency key, on its way through an endpoint. It holds back the response until
/// a <see cref="HandlerClaim"/> has stored it, or sends the response to an earlier request instead.</summary>
internal sealed class IdempotentExchange(HttpContext context, IdempotentEndpoint settings, RecordHomes homes)
    : IDisposable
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
    private ByteString fingerprint = null!;
    private ResponseCapture capture = null!;

    /// <summary>Null: the filters have not reached the handler.</summary>
    private HandlerClaim? claim;

    public async Task RunAsync(RequestDelegate endpoint)
    {
        fingerprint = await RequestFingerprint.ComputeAsync(context).ConfigureAwait(false);
        try
        {
            await CaptureAsync(endpoint).ConfigureAwait(false);
        }
        catch (Exception) when (claim?.Repeat is not null)
        {
            // A filter has let the request pass, and has then failed on the handler's missing result.
        }
        catch (Exception failure) when (claim?.Attempt is not null)
        {
            await claim.FailAsync(failure).ConfigureAwait(false);
            throw;
        }

        if (claim?.Repeat is { } repeat)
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
    public async ValueTask<object?> RunHandlerAsync(Func<ValueTask<object?>> handler)
    {
        // ASP.NET Core has failed to bind a parameter, and will skip the handler.
        if (claim is null && context.Response.StatusCode >= StatusCodes.Status400BadRequest)
            return await handler().ConfigureAwait(false);
        // A filter can call the handler again.
        if (claim?.Attempt is null && claim?.Repeat is null)
            await ClaimAsync().ConfigureAwait(false);
        if (claim!.Attempt is null)
            return Results.Empty;
        KeyedRequest.EnterHandler(claim.Attempt);
        receipt?.IsTracking = true;
        return await claim.Attempt.Thread.Begin(handler).ConfigureAwait(false);
    }

    public void Dispose()
    {
        links.ForEach(link => link.Dispose());
        aborted.Dispose();
        claim?.Dispose();
    }

    private async Task CaptureAsync(RequestDelegate endpoint)
    {
        var response = context.Response;
        capture = new(response, beginStreaming: () => CancelWith(clientLeft));
        var request = new KeyedRequest(() => Search().FilterName);
        request.Enter();
        receipt?.Enter();
        context.Features.Set(this);
        response.Body = capture;
        context.RequestAborted = aborted.Token;
        try
        {
            if (settings.HasFilter)
                await endpoint(context).ConfigureAwait(false);
            else
                await RunHandlerAsync(() => RunWholeAsync(endpoint)).ConfigureAwait(false);
            await response.BodyWriter.FlushAsync(CancellationToken.None).ConfigureAwait(false);
            aborted.Token.ThrowIfCancellationRequested();
        }
        finally
        {
            await (claim?.Attempt?.SendRemainingAsync() ?? Task.CompletedTask).ConfigureAwait(false);
            request.End();
            receipt?.IsTracking = false;
            context.Features.Set<IdempotentExchange>(null);
            response.Body = capture.Wire;
            context.RequestAborted = clientLeft;
        }
    }

    private async ValueTask<object?> RunWholeAsync(RequestDelegate endpoint)
    {
        await endpoint(context).ConfigureAwait(false);
        return null;
    }

    private async Task ClaimAsync()
    {
        claim?.Dispose();
        claim = new(context, homes, home, receipt, Search());
        await claim.BeginAsync().ConfigureAwait(false);
        capture.IsDiscarded = claim.Repeat is not null;
        CancelWith(claim.Attempt?.Superseded ?? default);
    }

    private void CancelWith(CancellationToken token) =>
        links.Add(token.UnsafeRegister(_ => aborted.CancelSafely(), null));

    private RecordSearch Search() => new(context, settings.Scope, fingerprint, home);
}
