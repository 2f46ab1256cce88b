using Divvy.Client.AspNetCore.Forwarding;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Divvy.Gateway.Forwarding;

/// <summary>Forwards a caller's body so that the owner decides how large and how slow it may be.</summary>
internal sealed class RequestBodyHandler : DelegatingHandler
{
    /// <summary>A body with a length up to this is read before it is sent, so that the request can be retried.
    /// </summary>
    public const long MaxBufferedBytes = 1 << 20;

    private static readonly long? DefaultSizeLimit = new KestrelServerLimits().MaxRequestBodySize;

    /// <summary>Lifts the server's limits for a body that is streamed. A size limit that the application has set stays.
    /// </summary>
    public static void LiftLimits(HttpContext context)
    {
        if (context.Request.ContentLength <= MaxBufferedBytes)
            return;
        context.Features.Get<IHttpMinRequestBodyDataRateFeature>()?.MinDataRate = null;
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } size
            && size.MaxRequestBodySize == DefaultSizeLimit
            && context.GetEndpoint()?.Metadata.GetMetadata<IRequestSizeLimitMetadata>() is null)
            size.MaxRequestBodySize = null;
    }

    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (request.Content is { } body && OwnerRequest.Of(request).Wait is { } wait)
        {
            request.Content = new StreamedContent(body, wait.SetPaused);
            // Over HTTP/1.1, HttpClient reads no response while it sends. It would miss the owner's rejection of a
            // large body, and see only the closed connection.
            if (body.Headers.ContentLength > MaxBufferedBytes && !request.Headers.NonValidated.Contains("Expect"))
                request.Headers.ExpectContinue = true;
        }
        return base.SendAsync(request, cancellationToken);
    }
}
