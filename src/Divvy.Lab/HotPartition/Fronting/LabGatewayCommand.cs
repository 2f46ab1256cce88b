using System.CommandLine;
using Divvy.Commands.Admin;
using Divvy.Commands.Logging;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Processes;
using Divvy.Gateway;
using Divvy.Gateway.Admin;
using Divvy.Server;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OpenTelemetry.Metrics;

namespace Divvy.Lab.HotPartition.Fronting;

/// <summary><c>divvy lab hot-partition gateway</c>: the front of the lab's data shards.</summary>
internal static class LabGatewayCommand
{
    public const int DefaultPort = 8000;

    public static Command Create(CommandConsole console)
    {
        var servers = ServerListOption.Create();
        var space = TypedOption.Text("--namespace", "data", "NAME", "The namespace of the data shards.");
        var port = TypedOption.Number("--port", DefaultPort, 1, ushort.MaxValue, "Its port on loopback.");
        var cache = TypedOption.Value(
            "--cache", CacheMode.Auto, "auto|on|off",
            "Which reads are cached: auto (hot keys), on (all) or off (none).");
        var ttl = TypedOption.Duration(
            "--cache-ttl", Duration.Seconds(60), "How long a response is cached.");
        var supervised = SupervisedOption.Create();
        var command = new Command("gateway", "The lab's gateway: /data, /stats, /admin, /health, /metrics.")
        {
            servers, space, port, cache, ttl, supervised,
        };
        command.SetAction(async (parsed, cancellationToken) =>
        {
            using var stop = new StopSignal(parsed.GetValue(supervised), cancellationToken);
            using var telemetry = TelemetryExport.Start();
            var builder = UnwatchedHost.CreateBuilder();
            LogSetup.Configure(builder.Logging, LogLevel.Information);
            builder.Logging.AddFilter("Yarp", LogLevel.Warning);
            builder.WebHost.ConfigureKestrel(options => options.ListenLocalhost(parsed.GetValue(port)));
            builder.Services.AddShardGateway(
                parsed.GetRequiredValue(space),
                options =>
                {
                    options.Cache = parsed.GetValue(cache);
                    options.CacheTtl = parsed.GetValue(ttl).Value;
                },
                router => router.Servers = [.. ServerListOption.Read(parsed.GetValue(servers), console)]);
            builder.Services.AddOpenTelemetry().WithMetrics(static metrics => metrics
                .AddMeter(LabGatewayMetrics.MeterName, "Divvy.*")
                .AddPrometheusExporter(static options => options.ScrapeResponseCacheDurationMilliseconds = 0));
            await using var app = builder.Build();
            var gateway = app.Services.GetRequiredService<ShardGateway>();
            using var desk = new LabGateway(gateway, parsed.GetRequiredValue(space));
            desk.Map(app);
            app.MapShardGatewayAdmin(gateway);
            app.MapPrometheusScrapingEndpoint();
            await app.StartAsync(stop.Token);
            await console.Output.WriteLineAsync(
                $"gateway at http://127.0.0.1:{parsed.GetValue(port)}", CancellationToken.None);
            await stop.WaitAsync();
            await app.StopAsync(CancellationToken.None);
            return (int)ExitCode.Ok;
        });
        return command;
    }
}
