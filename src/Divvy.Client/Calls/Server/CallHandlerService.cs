using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Divvy.Client.Calls.Server;

/// <summary>Creates the call handlers of all namespaces at the start, so that a mistake in one stops the application.
/// </summary>
internal sealed class CallHandlerService(IServiceProvider services) : IHostedService
{
    private readonly CallEndpoint[] doors =
    [
        .. services.GetServices<CallHandlerRegistration>().Select(handler => handler.ResolveNamespace(services))
            .Distinct().Select(services.GetRequiredKeyedService<CallEndpoint>),
    ];

    public Task StartAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(doors.Select(door => door.Authorizer!.StartAsync(cancellationToken)));

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
