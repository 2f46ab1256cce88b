using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Matching;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Divvy.Entities;

/// <summary>Fails the requests to an endpoint whose <see cref="IdempotencyKeyAtAttribute{TEntity}"/> nothing reads.
/// Otherwise it would ignore their keys.</summary>
internal sealed class KeyAttributeCheck : MatcherPolicy, IEndpointSelectorPolicy
{
    /// <summary>After the policies that exclude candidates.</summary>
    public override int Order => int.MaxValue;

    public static void AddTo(IServiceCollection services) =>
        services.TryAddEnumerable(ServiceDescriptor.Singleton<MatcherPolicy, KeyAttributeCheck>());

    public bool AppliesToEndpoints(IReadOnlyList<Endpoint> endpoints) => endpoints.Any(IsIgnored);

    public Task ApplyAsync(HttpContext httpContext, CandidateSet candidates)
    {
        for (var index = 0; index < candidates.Count; index++)
        {
            if (!candidates.IsValidCandidate(index) || !IsIgnored(candidates[index].Endpoint))
                continue;
            throw new InvalidOperationException(
                $"[IdempotencyKeyAt] on '{candidates[index].Endpoint.DisplayName}' needs WithIdempotencyKey() on its"
                    + " endpoint, as in MapControllers().WithIdempotencyKey().");
        }

        return Task.CompletedTask;
    }

    private static bool IsIgnored(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<IEntityRouteMetadata>() is not null
        && endpoint.Metadata.GetMetadata<IdempotentEndpoint>() is null;
}
