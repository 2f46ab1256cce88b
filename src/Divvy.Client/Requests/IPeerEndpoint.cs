using Microsoft.AspNetCore.Http;

namespace Divvy.Client.Requests;

/// <summary>A route under <c>/_divvy</c>. Only peers can reach it.</summary>
internal interface IPeerEndpoint
{
    /// <summary>What its paths begin with.</summary>
    PathString Prefix { get; }

    /// <param name="context">The request.</param>
    /// <param name="path">What follows <see cref="Prefix"/>.</param>
    Task HandleAsync(HttpContext context, string? path);
}
