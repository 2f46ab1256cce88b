using Divvy.Client.AspNetCore.Admission;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Client.AspNetCore;

/// <summary>Extension methods that route an endpoint's requests to the owner of a shard.</summary>
public static class ShardEndpointConventionBuilderExtensions
{
    /// <summary>Runs requests only on the owner of their key's shard. Any instance accepts a request and forwards it to
    /// the owner. Applies to endpoints, route groups, controllers and gRPC services. Requires <c>AddShardHost</c>, but
    /// no middleware.</summary>
    /// <param name="builder">The endpoints.</param>
    /// <param name="routeParameter">The route parameter that contains the key: <c>player</c> in
    /// <c>/players/{player}</c>.</param>
    public static T RequireShard<T>(this T builder, string routeParameter)
        where T : IEndpointConventionBuilder =>
        builder.RequireShard(ShardKey.Route(routeParameter));

    /// <summary>Runs requests on the owner of the key that a function returns. See
    /// <see cref="ShardKey.From"/>.</summary>
    public static T RequireShard<T>(this T builder, Func<HttpContext, string?> key)
        where T : IEndpointConventionBuilder =>
        builder.RequireShard(ShardKey.From(key));

    /// <summary>Runs requests on the owner of a key from any source: <c>ShardKey.Header("X-Tenant")</c>.</summary>
    public static T RequireShard<T>(this T builder, ShardKey key)
        where T : IEndpointConventionBuilder =>
        builder.RequireShard(key, space: null);

    /// <summary>Runs requests on the key's owner in a namespace: <c>RequireShard("player", space:
    /// "game")</c>.</summary>
    public static T RequireShard<T>(this T builder, string routeParameter, string? space)
        where T : IEndpointConventionBuilder =>
        builder.RequireShard(ShardKey.Route(routeParameter), space);

    /// <summary>Runs requests on the owner of a key from any source, in the specified namespace. Pass null if the
    /// application hosts only one.</summary>
    public static T RequireShard<T>(this T builder, ShardKey key, string? space)
        where T : IEndpointConventionBuilder
    {
        ArgumentNullException.ThrowIfNull(key);
        builder.Add(endpoint =>
        {
            // Without it nothing would keep the endpoint from running anywhere.
            if (endpoint.ApplicationServices.GetService<IServiceProviderIsService>()?.IsService(typeof(CurrentShard))
                != true)
            {
                throw new InvalidOperationException(
                    $"{endpoint.DisplayName} requires a shard, and the application has no shard host: call"
                        + " builder.Services.AddShardHost<...>(...)");
            }
            endpoint.Metadata.Add(space is null ? key : new NamespaceRule(key, space));
        });
        return builder;
    }
}
