using Divvy.Client.AspNetCore.Admission;
using Divvy.Client.Hosting;
using Divvy.Client.Hosting.WarmUp;
using Divvy.Client.Routing;
using Divvy.Configuration;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Divvy.Client.Registration;

/// <summary>Runs the hosts with their application: they register once the server listens and is warm, and move their
/// shards away before the server stops, because those are still served until then. Servers that are down do not keep
/// the application from starting: a host retries and says so in the log.</summary>
internal sealed class ShardHostService(IServiceProvider services) : IHostedLifecycleService
{
    private readonly ShardHost[] hosts = HostedNamespaces.HostsOf(services);
    private readonly ILogger logger = services.GetRequiredService<ILogger<ShardHost>>().Escaped();
    private readonly Dictionary<ShardHost, WarmStart> warming = [];

    private ICollection<string> Listening =>
        services.GetService<IServer>()?.Features.Get<IServerAddressesFeature>()?.Addresses ?? [];

    /// <summary>A test server reports the configured addresses, where the developer's running application may listen.
    /// </summary>
    private ICollection<string> OwnAddresses => TestEnvironment.IsTest(services) ? [] : Listening;

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Starts the warm-up once the server listens, while a node still joins its cluster.</summary>
    public void BeginWarmUp(CancellationToken cancellationToken)
    {
        foreach (var host in hosts)
            (warming[host] = new(host, services, logger)).Begin(OwnAddresses, cancellationToken);
    }

    public async Task StartedAsync(CancellationToken cancellationToken)
    {
        foreach (var space in EndpointRules.Check(services.GetService<EndpointDataSource>()?.Endpoints ?? [], services))
            services.GetRequiredKeyedService<HostRouting>(space).Start();
        foreach (var host in hosts)
            await PrepareAsync(host, cancellationToken).ConfigureAwait(false);
        if (services.GetService<IHostApplicationLifetime>()?.ApplicationStopping.IsCancellationRequested != true)
            Array.ForEach(hosts, host => host.Start());
    }

    // All drain at once, and none stops before that: a request in one namespace may call another.
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        try
        {
            await Task.WhenAll(hosts.Select(host => host.DrainAsync(cancellationToken))).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The application may not wait any longer: what is left is given up below.
        }
        foreach (var host in hosts.Where(host => host.HasNoSuccessor))
            services.GetKeyedService<HostRouting>(host.Namespace)?.Router.ExpectNoOwners();
        await Task.WhenAll(hosts.Select(host => host.FinishRequestsAsync(cancellationToken))).ConfigureAwait(false);
        await Task.WhenAll(hosts.Select(host => host.StopAsync(cancellationToken))).ConfigureAwait(false);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private Task PrepareAsync(ShardHost host, CancellationToken cancellationToken)
    {
        var options = host.Options;
        var address = services.GetService<IConfiguration>()?[AddressChoice.Setting];
        var shutdown = services.GetService<IOptions<HostOptions>>()?.Value.ShutdownTimeout;
        SettingsReporter.Warn(logger, ShardHostOptionsValidator.FindIgnoredByApplication(options, address, shutdown));
        services.GetKeyedService<ShardRouter>(host.Namespace)?.LocalInstance = host.InstanceId;
        if (options.Store is not null)
            services.GetKeyedService<HostRouting>(host.Namespace)?.Router.ExplainNoOwner = host.ExplainNoOwner;
        if (options is { TakesRequests: true, Address: null })
            options.Address = ListeningAddress(options);
        if (options.TakesRequests && AddressChoice.FindServerElsewhere(options.Address!, options.Servers) is { } server)
            logger.AddressIsLoopback(options.InstanceId, options.Address!, server, AddressChoice.Setting);
        if (options is { AcceptOlderPeers: true, Address.IsLoopback: false } && !TestEnvironment.IsTest(services))
            logger.AcceptsOlderPeers(options.Address);
        return (warming.GetValueOrDefault(host) ?? new(host, services, logger))
            .RunAsync(OwnAddresses, cancellationToken);
    }

    private Uri ListeningAddress(ShardHostOptions options)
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
