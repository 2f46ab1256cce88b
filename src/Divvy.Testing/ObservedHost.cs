using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Divvy.Testing;

/// <summary>Reports why an application has failed to start. If the application disposes its services first,
/// <c>WebApplicationFactory</c> throws an <see cref="ObjectDisposedException"/> without that cause.</summary>
internal sealed class ObservedHost(IHost inner, Action<Exception> report) : IHost, IAsyncDisposable
{
    public IServiceProvider Services => inner.Services;

    public static void Install(IServiceCollection services, Action<Exception> report)
    {
        if (services.LastOrDefault(one => one.ServiceType == typeof(IHost))?.ImplementationFactory is { } create)
            services.AddSingleton<IHost>(provider => new ObservedHost((IHost)create(provider), report));
    }

    public async Task StartAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            await inner.StartAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            report(failure);
            throw;
        }
    }

    public Task StopAsync(CancellationToken cancellationToken = default) => inner.StopAsync(cancellationToken);

    public void Dispose() => inner.Dispose();

    /// <summary><c>WebApplication</c> makes the same cast.</summary>
    public ValueTask DisposeAsync() => ((IAsyncDisposable)inner).DisposeAsync();
}
