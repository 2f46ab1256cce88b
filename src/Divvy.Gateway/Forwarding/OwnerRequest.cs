using System.Net;
using Divvy.Client.AspNetCore.Forwarding;
using Divvy.Client.AspNetCore.Streaming;
using Divvy.Client.Http;
using Divvy.Client.Requests;
using Divvy.Client.Routing;
using Divvy.Gateway.Headers;
using Divvy.Gateway.Instances;
using Divvy.Gateway.Problems;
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

    private static readonly HttpRequestOptionsKey<OwnerRequest> Option = new("Divvy.OwnerRequest");

    /// <summary>Null for a load of the cache, which has no body and ends its own wait.</summary>
    public OwnerWait? Wait { get; init; }

    /// <summary>The caller uses HTTP/2 or later. A WebSocket is forwarded as an upgrade of HTTP/1.1 all the same,
    /// because an endpoint for GET does not take a CONNECT.</summary>
    public bool PrefersHttp2 { get; private set; }

    public bool IsGrpc { get; private set; }

    /// <summary>Null for a load of the cache, whose response is relayed later.</summary>
    public RelayedStream? Relayed { get; set; }

    /// <summary>The route of the last attempt.</summary>
    public UsedRoute? Route { get; private set; }

    /// <summary>Returns the transformer that has made a request.</summary>
    public static OwnerRequest Of(HttpRequestMessage request) => request.Options.TryGetValue(Option, out var maker)
        ? maker
        : throw new InvalidOperationException("The request was not made by the gateway.");

    public void Take(UsedRoute route)
    {
        Route = route;
        Relayed?.Follow(route);
    }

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
        proxyRequest.Options.Set(Option, this);
        PrefersHttp2 = CallerProtocol.IsHttp2OrLater(httpContext.Request)
            && !HttpMethods.IsConnect(httpContext.Request.Method);
        IsGrpc = CallerProtocol.IsGrpc(httpContext.Request);
        if (PrefersHttp2)
            proxyRequest.Version = HttpVersion.Version20;
    }

    public override async ValueTask<bool> TransformResponseAsync(
        HttpContext httpContext, HttpResponseMessage? proxyResponse, CancellationToken cancellationToken)
    {
        Wait?.End();
        if (IsGrpc && proxyResponse is not null
            && HttpAttempt.OutcomeOf(proxyResponse) == AttemptOutcome.Misdirected)
        {
            await GatewayProblems.MovedAsync(httpContext, key).ConfigureAwait(false);
            return false;
        }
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
        if (StreamedResponse.Is(httpContext, proxyResponse))
            await StreamedResponse.BeginAsync(httpContext, proxyResponse, cancellationToken).ConfigureAwait(false);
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
