using Divvy.Client.Hosting;
using Divvy.Client.Routing;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.AspNetCore;

/// <summary>Runs a host with its application: registers once the server listens and is warm, and moves the shards away
/// before the server stops, because they are still served until then. Servers that are down do not keep the application
/// from starting: the host tries on and says so in the log.</summary>
internal sealed class ShardHostService(ShardHost host, ShardHostOptions options, IServiceProvider services)
    : IHostedLifecycleService
{
    private readonly ILogger logger = services.GetRequiredService<ILogger<ShardHost>>();

    private ICollection<string> Listening =>
        services.GetService<IServer>()?.Features.Get<IServerAddressesFeature>()?.Addresses ?? [];

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StartedAsync(CancellationToken cancellationToken)
    {
        services.GetKeyedService<ShardRouter>(host.Namespace)?.LocalInstance = host.InstanceId;
        if (services.GetService<EndpointDataSource>() is { } endpoints && EndpointRules.Check(endpoints.Endpoints))
            services.GetRequiredService<HostRouting>().Start();
        if (options is { TakesRequests: true, Address: null })
            options.Address = ListeningAddress();
        if (options.TakesRequests && AddressChoice.FindServerElsewhere(options.Address!, options.Servers) is { } server)
            logger.AddressIsLoopback(options.InstanceId, options.Address!, server, AddressChoice.Setting);
        await new WarmStart(host, services, logger).RunAsync(Listening, cancellationToken).ConfigureAwait(false);
        if (services.GetService<IHostApplicationLifetime>()?.ApplicationStopping.IsCancellationRequested != true)
            host.Start();
    }

    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        try
        {
            await host.DrainAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The application may not wait any longer: what is left is given up below.
        }
        await host.StopAsync(cancellationToken).ConfigureAwait(false);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private Uri ListeningAddress()
    {
        var configuration = services.GetService<IConfiguration>();
        var choice = AddressChoice.Make(
            [.. Listening], configuration?[AddressChoice.Setting],
            configuration?[AddressChoice.PodAddress] ?? Environment.GetEnvironmentVariable(AddressChoice.PodAddress),
            MachineAddress.Find());
        logger.AddressChosen(options.InstanceId, choice.Address, choice.Source, AddressChoice.Setting);
        return choice.Address;
    }
}
