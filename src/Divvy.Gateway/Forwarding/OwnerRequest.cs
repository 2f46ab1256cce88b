using Divvy.Client.AspNetCore.Forwarding;
using Divvy.Client.Http;
using Divvy.Client.Requests;
using Divvy.Gateway.Headers;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using Yarp.ReverseProxy.Forwarder;

namespace Divvy.Gateway.Forwarding;

/// <summary>Makes of a caller's request the one to the owner of its key.</summary>
/// <param name="key">The key; the routing handler finds the owner by it.</param>
/// <param name="gateway">Of a write: the name by which owners know this gateway's copies.</param>
internal sealed class OwnerRequest(string key, string? gateway = null) : HttpTransformer
{
    /// <summary>The host that stands for "wherever the shard is".</summary>
    public const string AnyOwner = "http://shards";

    public override async ValueTask TransformRequestAsync(
        HttpContext httpContext,
        HttpRequestMessage proxyRequest,
        string destinationPrefix,
        CancellationToken cancellationToken)
    {
        await base.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken)
            .ConfigureAwait(false);
        proxyRequest.RequestUri = RawTarget.ToUri(AnyOwner, RawTarget.Of(httpContext));
        var headers = httpContext.Request.Headers;
        foreach (var (name, _) in headers)
        {
            if (HopHeaders.IsRouting(name))
                proxyRequest.Headers.Remove(name);
        }
        EndToEndHeaders.Copy(headers, proxyRequest);
        if (gateway is not null)
            proxyRequest.Headers.TryAddWithoutValidation(CopyProtocol.Header, gateway);
        AddOrigin(httpContext, proxyRequest);
        proxyRequest.SetShardKey(key);
    }

    public override async ValueTask<bool> TransformResponseAsync(
        HttpContext httpContext, HttpResponseMessage? proxyResponse, CancellationToken cancellationToken)
    {
        var hasBody = await base.TransformResponseAsync(httpContext, proxyResponse, cancellationToken)
            .ConfigureAwait(false);
        if (proxyResponse is null)
            return hasBody;
        var headers = httpContext.Response.Headers;
        EndToEndHeaders.Copy(proxyResponse, headers);
        headers.Remove(CopyProtocol.Header);
        headers.Remove(CopyProtocol.SharingHeader);
        if (proxyResponse.Headers.NonValidated.TryGetValues(HeaderNames.Connection, out var connection))
            HopHeaders.RemoveNamed(headers, connection.ToString());
        // YARP would hold the headers back until the first event.
        if (EventStream.Is(proxyResponse))
            await httpContext.Response.Body.FlushAsync(cancellationToken).ConfigureAwait(false);
        return hasBody;
    }

    private static void AddOrigin(HttpContext context, HttpRequestMessage request)
    {
        request.SetOrigin(CallerOrigin.AtGateway(context));
        Append(context, request, "X-Forwarded-For", context.Connection.RemoteIpAddress?.ToString());
        Append(context, request, "X-Forwarded-Proto", context.Request.Scheme);
        Append(context, request, "X-Forwarded-Host", context.Request.Headers.Host);
    }

    private static void Append(HttpContext context, HttpRequestMessage request, string name, string? value)
    {
        if (string.IsNullOrEmpty(value))
            return;
        var earlier = context.Request.Headers[name];
        if (earlier.Count > 0)
            request.Headers.Remove(name);
        request.Headers.TryAddWithoutValidation(name, earlier.Count == 0 ? value : $"{earlier}, {value}");
    }
}
