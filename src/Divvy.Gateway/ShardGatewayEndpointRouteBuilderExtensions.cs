using Divvy.Client.AspNetCore;
using Divvy.Gateway.Problems;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Gateway;

/// <summary>Maps requests to a gateway.</summary>
public static class ShardGatewayEndpointRouteBuilderExtensions
{
    /// <summary>A browser's preflight request lacks the header with the key, and any instance can respond to it.
    /// </summary>
    private const string PreflightKey = "preflight";

    /// <summary>Sends requests to the owners of their keys.</summary>
    /// <param name="endpoints">The application's endpoints.</param>
    /// <param name="pattern">The route pattern, such as <c>/players/{player}/{**rest}</c>.</param>
    /// <param name="key">Where to read the key.</param>
    /// <param name="space">The namespace whose gateway to use, or null for the first one added.</param>
    public static IEndpointConventionBuilder MapShardGateway(
        this IEndpointRouteBuilder endpoints, string pattern, ShardKey key, string? space = null)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(key);
        var gateway = space is null
            ? endpoints.ServiceProvider.GetRequiredService<ShardGateway>()
            : endpoints.ServiceProvider.GetRequiredKeyedService<ShardGateway>(space);
        return endpoints.Map(pattern, context => key.TryRead(context, out var value, out var problem)
            ? gateway.HandleAsync(context, value)
            : IsPreflight(context.Request) ? gateway.HandleAsync(context, PreflightKey)
            : GatewayProblems.InvalidAsync(context, problem));
    }

    private static bool IsPreflight(HttpRequest request) =>
        HttpMethods.IsOptions(request.Method) && request.Headers.AccessControlRequestMethod.Count > 0;
}
