using Divvy.Client.Http;
using Microsoft.AspNetCore.Http;

namespace Divvy.Client.AspNetCore;

/// <summary>Options for the shard host middleware.</summary>
public sealed class ShardMiddlewareOptions
{
    /// <summary>Gets the key of a request that does not specify its shard. Example: <c>context =>
    /// context.GetRouteValue("key") as string</c>. If it returns null, the request passes through. It must not read the
    /// body, which may be forwarded. Default: the <see cref="ShardHeaders.Key"/> header.</summary>
    public Func<HttpContext, string?> KeySelector { get; set; } =
        context => context.Request.Headers[ShardHeaders.Key].FirstOrDefault();
}
