using System.CommandLine;
using Divvy.Client.Hosting;
using Divvy.Commands.Admin;
using Divvy.Commands.Logging;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Processes;
using Divvy.Server;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using OpenTelemetry.Metrics;

namespace Divvy.Lab.HotPartition.Shards;

/// <summary><c>divvy lab hot-partition shard</c>: one of the lab's data shards.</summary>
internal static class DataShardCommand
{
    /// <summary>What whoever starts one waits for.</summary>
    public const string ReadyPhrase = "Data shard";

    private const string ServiceNameVariable = "OTEL_SERVICE_NAME";
    private const long MaxBodyBytes = 1 << 20;

    public static Command Create(CommandConsole console)
    {
        var servers = ServerListOption.Create();
        var space = TypedOption.Text("--namespace", "data", "NAME", "The namespace of the data shards.");
        var id = TypedOption.Number("--id", 0, 0, 99, "Which shard it is.");
        var port = TypedOption.OptionalNumber(
            "--port", 1, ushort.MaxValue,
            $"Its port on loopback. Default: {DataShardSettings.DefaultFirstPort} + ID.");
        var serviceTime = ServiceTime();
        var slots = Slots();
        var queue = Queue();
        var supervised = SupervisedOption.Create();
        var command = new Command("shard", "A data shard: /data, /stats, /admin/reset, /health, /metrics.")
        {
            servers, space, id, port, serviceTime, slots, queue, supervised,
        };
        command.SetAction(async (parsed, cancellationToken) =>
        {
            var settings = new DataShardSettings
            {
                Servers = ServerListOption.Read(parsed.GetValue(servers), console),
                Namespace = parsed.GetRequiredValue(space),
                Id = parsed.GetValue(id),
                Port = parsed.GetValue(port) ?? DataShardSettings.DefaultFirstPort + parsed.GetValue(id),
                ServiceTime = parsed.GetValue(serviceTime).Value,
                Slots = parsed.GetValue(slots),
                Places = parsed.GetValue(queue),
            };
            using var stop = new StopSignal(parsed.GetValue(supervised), cancellationToken);
            await RunAsync(settings, console, stop);
            return (int)ExitCode.Ok;
        });
        return command;
    }

    public static Option<Duration> ServiceTime() => TypedOption.Duration(
        "--service-time", new Duration(DataShardSettings.DefaultServiceTime),
        "How long a shard works on a request, give or take a fifth.").Require(
        time => time.Value > TimeSpan.Zero && time.Value <= TimeSpan.FromMinutes(1),
        "--service-time must be above 0 and at most 1m.");

    public static Option<int> Slots() =>
        TypedOption.Number("--slots", 1, 1, 10_000, "How many requests a shard works on at a time.");

    public static Option<int> Queue() => TypedOption.Number(
        "--queue", DataShardSettings.DefaultPlaces, 0, 100_000,
        "How many requests may queue; further ones are rejected with 503.");

    private static async Task RunAsync(DataShardSettings settings, CommandConsole console, StopSignal stop)
    {
        // Traces say who worked: each shard is a service of its own, unless the environment has another name.
        if (string.IsNullOrEmpty(Environment.GetEnvironmentVariable(ServiceNameVariable)))
            Environment.SetEnvironmentVariable(ServiceNameVariable, settings.Name);
        using var telemetry = TelemetryExport.Start();
        await using var app = Build(settings);
        var line = new ServiceLine(settings.Slots, settings.Places);
        var accesses = new ShardAccesses(TimeProvider.System);
        using var metrics = new DataShardMetrics(settings.Id, accesses, line);
        var values = app.Services.GetRequiredService<ShardValues>();
        new DataShardEndpoints(settings, values, accesses, line, metrics, TimeProvider.System).Map(app);
        app.MapPrometheusScrapingEndpoint();
        try
        {
            await app.StartAsync(stop.Token);
        }
        catch (IOException failure)
        {
            throw new CommandException(
                ExitCode.Conflict,
                $"{settings.Name} cannot listen on 127.0.0.1:{settings.Port}: {failure.Message} Choose another --port.",
                failure);
        }
        await console.Output.WriteLineAsync(
            $"{ReadyPhrase} {settings.Id} at http://127.0.0.1:{settings.Port}, {settings.Capacity}");
        await stop.WaitAsync();
        await app.StopAsync(CancellationToken.None);
    }

    private static WebApplication Build(DataShardSettings settings)
    {
        var builder = UnwatchedHost.CreateBuilder();
        LogSetup.Configure(builder.Logging, LogLevel.Information);
        builder.Logging.AddFilter("Yarp", LogLevel.Warning);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.ListenLocalhost(settings.Port);
            kestrel.Limits.MaxRequestBodySize = MaxBodyBytes;
        });
        builder.Services.AddSingleton<IHostLifetime, NoSignals>();
        builder.Services.AddShardHost<ShardValues>(settings.Namespace, options =>
        {
            options.Servers = [.. settings.Servers];
            options.InstanceId = settings.Name;
            options.Address = new Uri($"http://127.0.0.1:{settings.Port}");
        });
        builder.Services.AddOpenTelemetry().WithMetrics(static metrics => metrics
            .AddMeter(DataShardMetrics.MeterName, "Divvy.*")
            .AddPrometheusExporter(static options => options.ScrapeResponseCacheDurationMilliseconds = 0));
        return builder.Build();
    }
}
