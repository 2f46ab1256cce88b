using Divvy.Entities;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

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
        where T : IEndpointConventionBuilder => Add(builder, scope: null);

    /// <summary>Lets a caller repeat a request with the same <c>Idempotency-Key</c> header, and says who the caller
    /// is.</summary>
    /// <param name="builder">An endpoint or a group.</param>
    /// <param name="scope">Names the caller of a request, after the endpoint's filters have run. Requests share a key
    /// only if it returns the same text, so include the user and the tenant, and nothing that differs in a repeat.
    /// If two signed-in users get the same text and use the same key, the second is rejected.</param>
    public static T WithIdempotencyKey<T>(this T builder, Func<HttpContext, string?> scope)
        where T : IEndpointConventionBuilder
    {
        ArgumentNullException.ThrowIfNull(scope);
        return Add(builder, scope);
    }

    /// <summary>The same as <see cref="WithIdempotencyKey{T}(T)"/>, and rejects a request without the header with
    /// status 400. GET, HEAD and OPTIONS need none. To specify a scope, call <c>WithIdempotencyKey</c> too.</summary>
    public static T RequireIdempotencyKey<T>(this T builder)
        where T : IEndpointConventionBuilder
    {
        builder.Add(endpoint => IdempotentEndpoint.AddTo(endpoint).IsRequired = true);
        return Add(builder, scope: null);
    }

    private static T Add<T>(T builder, Func<HttpContext, string?>? scope)
        where T : IEndpointConventionBuilder
    {
        builder.Add(endpoint =>
        {
            var idempotent = IdempotentEndpoint.AddTo(endpoint);
            idempotent.Scope = scope ?? idempotent.Scope;
        });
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
