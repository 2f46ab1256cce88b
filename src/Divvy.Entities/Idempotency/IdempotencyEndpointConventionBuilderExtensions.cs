using Divvy.Entities;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Extension methods for the <c>Idempotency-Key</c> header.</summary>
public static class IdempotencyEndpointConventionBuilderExtensions
{
    /// <summary>Lets a caller repeat a request with the same <c>Idempotency-Key</c> header, for
    /// <see cref="EntityOptions.IdempotencyRetention"/>. The repeat passes the endpoint's filters, and gets the first
    /// response. If the first request has failed or crashed, the handler runs again, and its calls to entities return
    /// their first results. With <c>RequireShard</c>, its writes to the <c>ShardStore</c> also take effect once.
    /// Callers are told apart by their user and tenant. A repeat that differs in a claim, header or cookie of unknown
    /// meaning is rejected, unless you specify a scope. It needs <c>AddEntity</c> or <c>AddEntityClient</c>.</summary>
    public static T WithIdempotencyKey<T>(this T builder)
        where T : IEndpointConventionBuilder => Add(builder, endpoint => endpoint.Route = null);

    /// <summary>Lets a caller repeat a request with the same <c>Idempotency-Key</c> header, and says who the caller
    /// is.</summary>
    /// <param name="builder">An endpoint or a group.</param>
    /// <param name="scope">Names the caller of a request, after the endpoint's filters have run. Requests share a key
    /// only if it returns the same text, so include the user and the tenant, and nothing that differs in a repeat.
    /// Two signed-in users never share a key. <see cref="IdempotencyScopes.SignedInUser"/> is the usual choice.</param>
    public static T WithIdempotencyKey<T>(this T builder, Func<HttpContext, string?> scope)
        where T : IEndpointConventionBuilder
    {
        ArgumentNullException.ThrowIfNull(scope);
        return Add(builder, endpoint => endpoint.Scope = scope);
    }

    /// <summary>Declares that each endpoint of a group makes one call, to the entity whose key is a route value, and
    /// lets a caller repeat a request with the same <c>Idempotency-Key</c> header. The entity stores the key with that
    /// call, which is faster than <see cref="WithIdempotencyKey{T}(T)"/>. A repeat runs the handler again, and its call
    /// returns the first result. After its call, a handler can only wait for outcomes. Any other call fails.</summary>
    /// <typeparam name="TEntity">The entity's class or contract.</typeparam>
    /// <param name="builder">The group. One of its endpoints that makes other calls can override this with
    /// <see cref="WithIdempotencyKey{T}(T)"/>.</param>
    /// <param name="routeValue">The name of the route value.</param>
    public static RouteGroupBuilder WithIdempotencyKeyAt<TEntity>(this RouteGroupBuilder builder, string routeValue)
        where TEntity : class, IEntityContract => AddAt(builder, EntityType.Of<TEntity>(), routeValue);

    /// <summary>Declares that an endpoint makes one call, to the entity whose key is a route value, and lets a caller
    /// repeat a request with the same <c>Idempotency-Key</c> header. The entity stores the key with that call, which is
    /// faster than <see cref="WithIdempotencyKey{T}(T)"/>. A repeat runs the handler again, and its call returns the
    /// first result. After its call, the handler can only wait for outcomes. Any other call fails.</summary>
    /// <typeparam name="TEntity">The entity's class or contract.</typeparam>
    /// <param name="builder">The endpoint.</param>
    /// <param name="routeValue">The name of the route value.</param>
    public static RouteHandlerBuilder WithIdempotencyKeyAt<TEntity>(this RouteHandlerBuilder builder, string routeValue)
        where TEntity : class, IEntityContract => AddAt(builder, EntityType.Of<TEntity>(), routeValue);

    /// <inheritdoc cref="WithIdempotencyKeyAt{TEntity}(RouteHandlerBuilder, string)"/>
    public static IEndpointConventionBuilder WithIdempotencyKeyAt<TEntity>(
        this IEndpointConventionBuilder builder, string routeValue)
        where TEntity : class, IEntityContract => AddAt(builder, EntityType.Of<TEntity>(), routeValue);

    /// <summary>The same as <see cref="WithIdempotencyKey{T}(T)"/>, and rejects a request without the header with
    /// status 400. GET, HEAD and OPTIONS need none. You can combine it with the other methods here.</summary>
    public static T RequireIdempotencyKey<T>(this T builder)
        where T : IEndpointConventionBuilder => Add(builder, endpoint => endpoint.IsRequired = true);

    private static T AddAt<T>(T builder, EntityType type, string routeValue)
        where T : IEndpointConventionBuilder
    {
        ArgumentException.ThrowIfNullOrEmpty(routeValue);
        return Add(builder, endpoint => endpoint.Route = new(type, routeValue));
    }

    private static T Add<T>(T builder, Action<IdempotentEndpoint> configure)
        where T : IEndpointConventionBuilder
    {
        builder.Add(endpoint => configure(IdempotentEndpoint.AddTo(endpoint)));
        builder.Finally(endpoint =>
        {
            var services = endpoint.ApplicationServices.GetService<IServiceProviderIsService>();
            if (services?.IsService(typeof(EntityClient)) != true)
                throw new InvalidOperationException("WithIdempotencyKey needs AddEntity or AddEntityClient.");
            IdempotentEndpoint.AddTo(endpoint).Wrap(endpoint);
        });
        return builder;
    }
}
