using System.Collections.Concurrent;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Client.AspNetCore.CacheLeases;

/// <summary>A request's services, which remember the authentication handlers that are resolved from them.</summary>
/// <remarks><see cref="IAuthenticationService"/> leaves no trace on the request, but it resolves each scheme's handler
/// from the request's services, however the service itself was obtained.</remarks>
internal sealed class AuthenticationObserver(IServiceProvider services) : IKeyedServiceProvider
{
    private readonly ConcurrentQueue<IAuthenticationHandler?> handlers = new();

    public object? GetService(Type serviceType)
    {
        var service = services.GetService(serviceType);
        // The middleware resolves handlers of remote logins for every request; they sign in with another scheme.
        if (serviceType.IsAssignableTo(typeof(IAuthenticationHandler)) && service is not IAuthenticationRequestHandler)
            handlers.Enqueue(service as IAuthenticationHandler);
        return service;
    }

    public object? GetKeyedService(Type serviceType, object? serviceKey) =>
        services.GetKeyedService(serviceType, serviceKey);

    public object GetRequiredKeyedService(Type serviceType, object? serviceKey) =>
        services.GetRequiredKeyedService(serviceType, serviceKey);

    /// <summary>Whether a scheme that was used accepted or rejected credentials, or may have.</summary>
    public async Task<bool> FoundCredentialsAsync()
    {
        foreach (var handler in handlers)
        {
            try
            {
                // ASP.NET Core's handlers return the result of their first run.
                if (handler is null || !(await handler.AuthenticateAsync().ConfigureAwait(false)).None)
                    return true;
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                // The endpoint has already seen this failure and chosen its response.
                return true;
            }
        }
        return false;
    }
}
