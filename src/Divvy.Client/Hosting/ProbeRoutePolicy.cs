using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Matching;

namespace Divvy.Client.Hosting;

/// <summary>Lets a probe give way to an endpoint of the application with the same path, such as Aspire's
/// <c>/health</c>. A later order would also give way to a pattern, such as <c>/{code}</c>.</summary>
internal sealed class ProbeRoutePolicy : MatcherPolicy, IEndpointSelectorPolicy
{
    /// <summary>The metadata of a probe's endpoint.</summary>
    public static object Mark { get; } = new();

    public override int Order => 0;

    public bool AppliesToEndpoints(IReadOnlyList<Endpoint> endpoints) => endpoints.Count > 1 && endpoints.Any(IsProbe);

    public Task ApplyAsync(HttpContext httpContext, CandidateSet candidates)
    {
        var valid = Enumerable.Range(0, candidates.Count).Where(candidates.IsValidCandidate).ToList();
        var others = valid.Where(index => !IsProbe(candidates[index].Endpoint)).ToList();
        foreach (var probe in valid.Except(others))
        {
            if (others.Exists(other => candidates[other].Score == candidates[probe].Score))
                candidates.SetValidity(probe, false);
        }

        return Task.CompletedTask;
    }

    private static bool IsProbe(Endpoint endpoint) => endpoint.Metadata.Contains(Mark);
}
