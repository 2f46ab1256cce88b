using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Divvy.Entities;

/// <summary>The entity to which an endpoint makes its only call.</summary>
/// <param name="Class">Its class.</param>
/// <param name="RouteValue">The name of the route value that has its key.</param>
internal sealed record EntityRoute(EntityType Class, string RouteValue)
{
    /// <summary>Whether a call goes to the entity of a request. A handler can have parsed the route value.</summary>
    public bool IsTargetOf(OutgoingCall call, HttpContext context)
    {
        if (call.Class?.Name != Class.Name || context.Request.RouteValues[RouteValue]?.ToString() is not { } key)
            return false;
        return call.Key == key
            || call.Key == KeyText.Normalize(key, typeof(Guid))
            || call.Key == KeyText.Normalize(key, typeof(long));
    }

    /// <exception cref="InvalidOperationException">The endpoint can get a key, and lacks the route value.</exception>
    public void Check(EndpointBuilder endpoint)
    {
        var methods = endpoint.Metadata.OfType<IHttpMethodMetadata>().LastOrDefault()?.HttpMethods;
        if (methods is { Count: > 0 } && !methods.Any(IdempotentEndpoint.AppliesTo))
            return;
        if (endpoint is RouteEndpointBuilder { RoutePattern: var pattern } && pattern.GetParameter(RouteValue) is null)
        {
            throw new InvalidOperationException(
                $"'{endpoint.DisplayName}' keeps its idempotency keys at {this}, but its route '{pattern.RawText}' has"
                    + " no such parameter. Correct the name, or call WithIdempotencyKey() on that endpoint.");
        }
    }

    public override string ToString() => $"the {Class.Name} of the route value '{RouteValue}'";
}
