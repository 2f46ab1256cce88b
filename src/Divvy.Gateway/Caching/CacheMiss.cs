using System.Net;
using Divvy.Client.Requests;
using Divvy.Gateway.Forwarding;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace Divvy.Gateway.Caching;

/// <summary>A read that waits for a load, and whose request may become that load. It has copies of all that a load
/// needs, because its caller may leave while others still wait. Thread-safe.</summary>
internal sealed class CacheMiss : IDisposable
{
    private readonly List<KeyValuePair<string, StringValues>> headers;
    private readonly IPAddress? caller;
    private readonly Lock gate = new();
    private HttpResponseMessage? own;
    private bool hasLeft;

    private CacheMiss(HttpContext context, CacheRead read, AnswerId id)
    {
        (Read, Id, caller) = (read, id, context.Connection.RemoteIpAddress);
        headers = RequestArrival.Copy(context.Request.Headers);
    }

    public CacheRead Read { get; }

    /// <summary>The identity it was looked up by.</summary>
    public AnswerId Id { get; }

    /// <summary>The request to the owner.</summary>
    public HttpRequestMessage Request { get; } = new();

    /// <summary>The shareable response to its own request, if that was sent.</summary>
    public StoredAnswer? Loaded { get; set; }

    /// <summary>Why its own request had to be sent; null if it was not, or only refreshed a response.</summary>
    public string? Obstacle { get; set; }

    /// <summary>The caller's conditions are in the request, so the owner evaluates them.</summary>
    public bool SendsConditions { get; private set; } = true;

    public static async Task<CacheMiss> CreateAsync(HttpContext context, CacheRead read, AnswerId id)
    {
        var miss = new CacheMiss(context, read, id);
        await new OwnerRequest(read.Key)
            .TransformRequestAsync(context, miss.Request, OwnerRequest.AnyOwner, context.RequestAborted)
            .ConfigureAwait(false);
        return miss;
    }

    /// <summary>The identity of its response.</summary>
    public AnswerId IdUnder(SharingRule rule) =>
        rule.IsSameAs(Id.Rule) ? Id : new AnswerId(Id.Resource, rule, headers, caller);

    /// <summary>Asks for a complete response, which other callers can use.</summary>
    public void RemoveConditions()
    {
        Request.Headers.Remove(HeaderNames.IfNoneMatch);
        Request.Headers.Remove(HeaderNames.IfModifiedSince);
        SendsConditions = false;
    }

    /// <summary>The response to its own request, if that is for no other caller.</summary>
    public HttpResponseMessage? Own
    {
        get
        {
            lock (gate)
                return own;
        }
    }

    /// <summary>Takes ownership of a response that is for this caller alone.</summary>
    public void Keep(HttpResponseMessage response)
    {
        lock (gate)
        {
            if (!hasLeft)
            {
                own = response;
                return;
            }
        }
        response.Dispose();
    }

    public void Dispose()
    {
        HttpResponseMessage? kept;
        lock (gate)
            (kept, own, hasLeft) = (own, null, true);
        kept?.Dispose();
    }
}
