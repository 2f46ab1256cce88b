using System.Net;
using Microsoft.AspNetCore.Http;

namespace Divvy.Client.AspNetCore.Forwarding;

/// <summary>Sends the headers of a stream ahead of its body. YARP would hold them until the body begins.</summary>
internal static class StreamedResponse
{
    /// <summary>Whether the caller may have to wait for the body. A gRPC response that is nothing but headers must end
    /// with them.</summary>
    public static bool Is(HttpContext context, HttpResponseMessage response) =>
        response.StatusCode is >= HttpStatusCode.OK and not HttpStatusCode.NoContent and not HttpStatusCode.NotModified
        && context.Response.ContentLength is null
        && !response.Headers.Contains("grpc-status")
        && !HttpMethods.IsHead(context.Request.Method)
        && !HttpMethods.IsConnect(context.Request.Method);

    /// <summary>Sends the headers, unless some of the body came with them, as that of most responses without a length
    /// does: then they go together. A read of no bytes tells, and takes nothing.</summary>
    public static async ValueTask BeginAsync(
        HttpContext context, HttpResponseMessage response, CancellationToken cancellationToken)
    {
        var output = context.Response.Body;
        if (response.Version != HttpVersion.Version11)
        {
            await output.FlushAsync(cancellationToken).ConfigureAwait(false);
            return;
        }
        var body = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        var arrival = body.ReadAsync(Memory<byte>.Empty, cancellationToken).AsTask();
        if (arrival.IsCompletedSuccessfully)
            return;
        try
        {
            await Task.WhenAll(output.FlushAsync(cancellationToken), arrival).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            // One side has left. YARP would try to replace a response that has started.
            context.Abort();
        }
    }
}
