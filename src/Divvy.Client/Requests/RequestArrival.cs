using System.Runtime.InteropServices;
using Divvy.Client.Http;
using Divvy.Client.Peers;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace Divvy.Client.Requests;

/// <summary>A request as it was before the application's middleware. A feature of every request.</summary>
/// <remarks>Both instances run the same middleware. So the owner gets the request from before it, and the caller gets
/// the headers that the owner's middleware has made. Otherwise <c>UseForwardedHeaders</c> would take two entries, and
/// cookies and CORS headers would be set twice.</remarks>
internal sealed class RequestArrival
{
    /// <summary>They describe how this instance sends the body.</summary>
    private static readonly HashSet<string> Framing = new(StringComparer.OrdinalIgnoreCase)
    {
        HeaderNames.Connection, HeaderNames.Upgrade, HeaderNames.TransferEncoding, HeaderNames.ContentLength,
        HeaderNames.ContentEncoding,
    };

    private readonly HttpResponse response;
    private readonly List<KeyValuePair<string, StringValues>> headers;
    private readonly CallerOrigin origin;
    private readonly ITlsConnectionFeature? tls;
    private (int Status, List<KeyValuePair<string, StringValues>> Headers)? ownerResponse;

    /// <summary>Adds itself to the request's features.</summary>
    public RequestArrival(HttpContext context)
    {
        (response, headers, origin) = (context.Response, Copy(context.Request.Headers), CallerOrigin.Of(context));
        tls = context.Features.Get<ITlsConnectionFeature>();
        (Method, IsCleartext) = (context.Request.Method, !context.Request.IsHttps);
        // Registered first, so it runs last.
        if (!response.HasStarted)
            response.OnStarting(static state => ((RequestArrival)state).RestoreOwnerHeaders(), this);
        // Last, because it makes the context look up all its features again.
        context.Features.Set(this);
    }

    /// <summary>Who has sent it; null: it has no valid credential.</summary>
    public PeerIdentity? Peer { get; init; }

    /// <summary>Its routing headers count: it has a credential, or older peers are accepted.</summary>
    public bool IsFromPeer { get; init; }

    /// <summary>It may use Divvy's routes under <c>/_divvy</c>.</summary>
    public bool MayConnect { get; init; }

    /// <summary>Its connection to this instance has no TLS, whatever the caller's has.</summary>
    public bool IsCleartext { get; init; }

    public string Method { get; }

    /// <summary>The caller, with a certificate that may have been asked for since.</summary>
    public CallerOrigin Origin => origin with { Certificate = tls?.ClientCertificate };

    public ReadOnlySpan<KeyValuePair<string, StringValues>> Headers => CollectionsMarshal.AsSpan(headers);

    public static RequestArrival Of(HttpContext context) =>
        context.Features.Get<RequestArrival>() ?? new RequestArrival(context);

    /// <summary>Whether a request is an operation of a batch, as in OData, and has a header of that batch.</summary>
    public static bool IsInherited(HttpContext context, string header) =>
        context.Features.Get<RequestArrival>() is { } outer && outer.response.HttpContext != context
        && outer.HeaderOf(header) == context.Request.Headers[header];

    public StringValues HeaderOf(string name)
    {
        foreach (var header in Headers)
        {
            if (header.Key.Equals(name, StringComparison.OrdinalIgnoreCase))
                return header.Value;
        }
        return default;
    }

    /// <summary>A copy of the request's headers.</summary>
    public HeaderDictionary CopyHeaders() => new(new Dictionary<string, StringValues>(
        headers, StringComparer.OrdinalIgnoreCase));

    /// <summary>The request goes to the owner of another key than its sender thought. The sender gets no cache lease,
    /// because it would not hear when that ends.</summary>
    public void Reroute(string key)
    {
        string[] outdated = [ShardHeaders.Key, ShardHeaders.Forwarded, ShardHeaders.Replica, CopyProtocol.Header];
        foreach (var name in outdated.Append(ShardHeaders.EscapedKey))
        {
            headers.RemoveAll(header => header.Key.Equals(name, StringComparison.OrdinalIgnoreCase));
            response.HttpContext.Request.Headers.Remove(name);
        }
        headers.Add(new(ShardHeaders.EscapedKey, Uri.EscapeDataString(key)));
    }

    /// <summary>The request has a new body, so the owner gets the headers that describe it now.</summary>
    public void AdoptBodyHeaders()
    {
        string[] names =
        [
            HeaderNames.ContentType, HeaderNames.ContentLength, HeaderNames.ContentEncoding,
            HeaderNames.TransferEncoding,
        ];
        foreach (var name in names)
        {
            headers.RemoveAll(header => header.Key.Equals(name, StringComparison.OrdinalIgnoreCase));
            if (response.HttpContext.Request.Headers[name] is { Count: > 0 } values)
                headers.Add(new(name, values));
        }
    }

    /// <summary>The response's present headers are the owner's, and the caller gets exactly these.</summary>
    public void KeepOwnerHeaders() => ownerResponse = (response.StatusCode, Copy(response.Headers));

    /// <summary>The response is this instance's own after all.</summary>
    public void ForgetOwnerHeaders() => ownerResponse = null;

    /// <summary>By enumeration: the headers of IIS and HTTP.sys do not support <c>CopyTo</c>.</summary>
    public static List<KeyValuePair<string, StringValues>> Copy(IHeaderDictionary from)
    {
        var copy = new List<KeyValuePair<string, StringValues>>(from.Count);
        foreach (var header in from)
            copy.Add(header);
        return copy;
    }

    private bool HasExactly(List<KeyValuePair<string, StringValues>> kept)
    {
        var present = response.Headers;
        foreach (var (name, values) in kept)
        {
            if (present[name] != values)
                return false;
        }
        return present.Count == kept.Count;
    }

    private Task RestoreOwnerHeaders()
    {
        if (ownerResponse is not var (status, kept) || status != response.StatusCode || HasExactly(kept))
            return Task.CompletedTask;
        foreach (var name in response.Headers.Keys.Where(name => !Framing.Contains(name)).ToList())
            response.Headers.Remove(name);
        foreach (var (name, values) in kept.Where(header => !Framing.Contains(header.Key)))
            response.Headers[name] = values;
        return Task.CompletedTask;
    }
}
