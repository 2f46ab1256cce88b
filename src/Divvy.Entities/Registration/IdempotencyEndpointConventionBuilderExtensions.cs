using Divvy.Entities;
using Divvy.Entities.Http;
using Microsoft.AspNetCore.Builder;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Extension methods for the <c>Idempotency-Key</c> header.</summary>
public static class IdempotencyEndpointConventionBuilderExtensions
{
    /// <summary>Lets a client repeat a request with the same <c>Idempotency-Key</c> header, for
    /// <see cref="EntityOptions.IdempotencyRetention"/>. Its writes to the <c>ShardStore</c> take effect once, and it
    /// gets the first response. The endpoint needs <c>RequireShard</c>, and its responses are buffered. Endpoints that
    /// only call entities do not need this.</summary>
    public static T WithIdempotencyKey<T>(this T builder)
        where T : IEndpointConventionBuilder
    {
        builder.Finally(endpoint =>
            endpoint.RequestDelegate = new IdempotentEndpoint(endpoint.RequestDelegate!).InvokeAsync);
        return builder;
    }
}
