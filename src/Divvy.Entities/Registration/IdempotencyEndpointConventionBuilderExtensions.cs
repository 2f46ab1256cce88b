using Divvy.Entities;
using Divvy.Entities.Http;
using Microsoft.AspNetCore.Builder;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Extension methods for the <c>Idempotency-Key</c> header.</summary>
public static class IdempotencyEndpointConventionBuilderExtensions
{
    /// <summary>Lets a user repeat a request with the same <c>Idempotency-Key</c> header, for
    /// <see cref="EntityOptions.IdempotencyRetention"/>. Its calls to entities take effect once, and return their first
    /// results. With <c>RequireShard</c>, so do its writes to the <c>ShardStore</c>; the response is then buffered and
    /// stored. It needs <c>AddEntity</c> or <c>AddEntityClient</c>.</summary>
    public static T WithIdempotencyKey<T>(this T builder)
        where T : IEndpointConventionBuilder
    {
        builder.Finally(endpoint =>
        {
            var services = endpoint.ApplicationServices.GetService<IServiceProviderIsService>();
            if (services?.IsService(typeof(EntityClient)) != true)
                throw new InvalidOperationException("WithIdempotencyKey needs AddEntity or AddEntityClient.");
            // Both a group and its endpoint may ask for it.
            if (endpoint.Metadata.OfType<IdempotentEndpoint>().Any())
                return;
            var idempotent = new IdempotentEndpoint(endpoint.RequestDelegate!);
            endpoint.Metadata.Add(idempotent);
            endpoint.RequestDelegate = idempotent.InvokeAsync;
        });
        return builder;
    }
}
