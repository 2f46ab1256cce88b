using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Matching;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Client.AspNetCore.Admission;

/// <summary>Puts the <see cref="ShardEndpointMiddleware"/> before every endpoint with an <see cref="IShardRule"/>.
/// Routing asks it for each request, so that no such endpoint is reached in another way, whatever made it: minimal
/// APIs, controllers, gRPC services.</summary>
internal sealed class ShardEndpointPolicy(IServiceProvider services) : MatcherPolicy, IEndpointSelectorPolicy
{
    private readonly ConditionalWeakTable<Endpoint, Endpoint> guarded = [];

    /// <summary>After all policies that choose between endpoints or make new ones.</summary>
    public override int Order => int.MaxValue;

    public bool AppliesToEndpoints(IReadOnlyList<Endpoint> endpoints) =>
        ContainsDynamicEndpoints(endpoints)
        || endpoints.Any(endpoint => endpoint.Metadata.GetMetadata<IShardRule>() is not null);

    public Task ApplyAsync(HttpContext httpContext, CandidateSet candidates)
    {
        for (var i = 0; i < candidates.Count; i++)
        {
            var candidate = candidates[i];
            if (!candidates.IsValidCandidate(i) || candidate.Endpoint.Metadata.GetMetadata<IShardRule>() is null)
                continue;
            candidates.ReplaceEndpoint(i, guarded.GetValue(candidate.Endpoint, Guard), candidate.Values);
            // The antiforgery middleware reads a form before the endpoint does, and the owner needs it, too.
            if (httpContext.Request.HasFormContentType
                && candidate.Endpoint.Metadata.GetMetadata<IAntiforgeryMetadata>() is { RequiresValidation: true })
                httpContext.Request.EnableBuffering();
        }
        return Task.CompletedTask;
    }

    private Endpoint Guard(Endpoint endpoint)
    {
        var rule = endpoint.Metadata.GetRequiredMetadata<IShardRule>().Key;
        var door = services.GetRequiredKeyedService<ShardEndpointMiddleware>(
            EndpointRules.NamespaceOf(endpoint, services));
        var run = endpoint.RequestDelegate ?? (_ => Task.CompletedTask);
        var spelling = KeySpelling.Of(endpoint, rule);
        RequestDelegate guard = context => door.InvokeAsync(context, rule, spelling, run);
        return endpoint is RouteEndpoint route
            ? new RouteEndpoint(guard, route.RoutePattern, route.Order, route.Metadata, route.DisplayName)
            : new Endpoint(guard, endpoint.Metadata, endpoint.DisplayName);
    }
}
