using Microsoft.AspNetCore.Mvc.Filters;

namespace Divvy.Client.AspNetCore;

/// <summary>Requests to this controller, action or gRPC service run at the owner of their key's shard, as with
/// <see cref="ShardEndpointConventionBuilderExtensions.RequireShard{T}(T, string)"/>.</summary>
/// <example><c>[RequireShard("player")]</c>, <c>[RequireShard(Header = "x-player")]</c></example>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class RequireShardAttribute : Attribute, IShardRule, IResourceFilter
{
    private readonly string? parameter;

    /// <summary>Reads the key from <see cref="Header"/> or <see cref="Query"/>.</summary>
    public RequireShardAttribute()
    {
    }

    /// <param name="routeParameter">The route parameter that contains the key.</param>
    public RequireShardAttribute(string routeParameter) => parameter = routeParameter;

    /// <summary>The header that contains the key, or the metadata entry for a gRPC service.</summary>
    public string? Header { get; set; }

    /// <summary>The query string parameter that contains the key.</summary>
    public string? Query { get; set; }

    /// <summary>The namespace of the shard. Required if the application hosts several.</summary>
    public string? Namespace { get; set; }

    /// <exception cref="InvalidOperationException">Not exactly one key source is set.</exception>
    ShardKey IShardRule.Key => (parameter, Header, Query) switch
    {
        ({ } route, null, null) => ShardKey.Route(route),
        (null, { } header, null) => ShardKey.Header(header),
        (null, null, { } query) => ShardKey.Query(query),
        _ => throw new InvalidOperationException(
            "[RequireShard] needs exactly one key source: a route parameter, Header or Query"),
    };

    /// <summary>Detects a missing shard host. The rule itself is enforced before the controller runs.</summary>
    void IResourceFilter.OnResourceExecuting(ResourceExecutingContext context)
    {
        if (context.HttpContext.Features.Get<IShardFeature>() is null)
        {
            throw new InvalidOperationException(
                $"{context.ActionDescriptor.DisplayName} requires a shard, and the application has no shard host: call"
                    + " builder.Services.AddShardHost<...>(...)");
        }
    }

    void IResourceFilter.OnResourceExecuted(ResourceExecutedContext context)
    {
    }
}
