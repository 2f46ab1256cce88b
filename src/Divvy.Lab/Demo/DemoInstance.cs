using System.Globalization;
using Divvy.Client.AspNetCore;
using Divvy.Client.AspNetCore.PeerRoutes;
using Divvy.Client.Hosting;
using Divvy.Client.Hosting.WarmUp;
using Divvy.Client.Servers;
using Divvy.Commands.Output;
using Divvy.Rpc;
using Divvy.Server;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Divvy.Lab.Demo;

/// <summary>One demo instance: a shard host and, if it has a port, a web application that answers <c>/echo/{key}</c>
/// behind
/// the SDK's middleware.</summary>
internal sealed class DemoInstance : IAsyncDisposable
{
    /// <summary>The address of an instance that serves nothing: the discard port, where nobody answers.</summary>
    private const int NoPort = 9;

    private readonly WebApplication? web;
    private readonly int port;

    public DemoInstance(
        ClientSettings settings,
        string id,
        int? port,
        ServerChannels servers,
        IShardHandler handler,
        ILoggerFactory loggers)
    {
        this.port = port ?? NoPort;
        Host = new ShardHost(
            new ShardHostOptions
            {
                Namespace = settings.Namespace,
                Servers = [.. settings.Servers],
                InstanceId = id,
                Address = new Uri(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{this.port}")),
                Zone = settings.Zone,
                Capacity = settings.Capacity,
                RegisterTimeout = settings.RegisterTimeout,
                DrainTimeout = settings.DrainTimeout,
                MaxConcurrentHandlers = 256,
            },
            handler,
            servers,
            logger: loggers.CreateLogger<ShardHost>().Escaped());
        web = port is null ? null : Build(Host, port.Value, loggers);
    }

    public string Id => Host.InstanceId.Value;

    public ShardHost Host { get; }

    /// <summary>Begins to listen, and warms up as an application with <c>AddShardHost</c> does.</summary>
    /// <exception cref="CommandException">The port is in use.</exception>
    public async Task PrepareAsync(CancellationToken cancellationToken)
    {
        if (web is null)
            return;
        await ListenAsync(web, cancellationToken);
        await EchoEndpoint.WarmUpAsync(port, cancellationToken);
        await new WarmStart(Host, web.Services, web.Logger.Escaped()).RunAsync(web.Urls, cancellationToken);
    }

    /// <summary>Waits for a session.</summary>
    /// <exception cref="CommandException">The ID is taken, or no server responds.</exception>
    public async Task RegisterAsync(CancellationToken cancellationToken)
    {
        try
        {
            await Host.StartAsync(cancellationToken);
        }
        catch (ShardHostException failure)
        {
            var code = failure.InstanceIdTaken ? ExitCode.Conflict
                : failure.InnerException is RpcException { IsDenial: true } ? ExitCode.Denied
                : ExitCode.Unreachable;
            throw new CommandException(code, failure.Message, failure);
        }
    }

    /// <summary>Moves the shards away, closes the session, and stops listening, in this order.</summary>
    public async Task DrainAsync()
    {
        await Host.DrainAsync(CancellationToken.None);
        await Host.StopAsync(CancellationToken.None);
        if (web is not null)
            await web.StopAsync(CancellationToken.None);
    }

    /// <summary>Ends as if its process had been killed: says nothing, and stops listening.</summary>
    public async Task KillAsync()
    {
        Host.Kill();
        if (web is not null)
            await web.StopAsync(CancellationToken.None);
    }

    public async ValueTask DisposeAsync()
    {
        await Host.DisposeAsync();
        if (web is not null)
            await web.DisposeAsync();
    }

    private static WebApplication Build(ShardHost host, int port, ILoggerFactory loggers)
    {
        var builder = UnwatchedHost.CreateBuilder();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.ListenLocalhost(port));
        builder.Services.AddSingleton(loggers);
        builder.Services.AddSingleton<IHostLifetime, NoSignals>();
        builder.Services.AddSingleton<IWarmUp, RequestWarmUp>();
        builder.Services.AddSingleton<IWarmUp, MoveWarmUp>();
        var application = builder.Build();
        application.UseShardHost(
            host, options => options.KeySelector = context => context.GetRouteValue("key") as string);
        EchoEndpoint.Map(application, host);
        return application;
    }

    private async Task ListenAsync(WebApplication application, CancellationToken cancellationToken)
    {
        try
        {
            await application.StartAsync(cancellationToken);
        }
        catch (IOException failure)
        {
            throw new CommandException(
                ExitCode.Conflict,
                $"{Id} cannot listen on 127.0.0.1:{port}: {failure.Message} Choose other ports with --http.",
                failure);
        }
    }
}
