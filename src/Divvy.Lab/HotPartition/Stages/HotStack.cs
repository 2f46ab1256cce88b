using System.Globalization;
using Divvy.Commands.Admin;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Processes;
using Divvy.Coordination.Admin;
using Divvy.Lab.Experiments;
using Divvy.Lab.HotPartition.Shards;
using Divvy.Server;

namespace Divvy.Lab.HotPartition.Stages;

/// <summary>The processes of the lab: a server, four data shards, the gateway, and what watches them.</summary>
internal sealed class HotStack : IAsyncDisposable
{
    private const string GatewayPhrase = "gateway at http";

    /// <summary>As many keys as surely reach every shard.</summary>
    private const int WarmUpKeys = 64;
    private const int WarmUpRounds = 10;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    private readonly HotSettings settings;
    private readonly LabProcesses processes;
    private readonly List<ChildProcess> own = [];
    private readonly Dictionary<string, string> environment = new(LabRuntime.WithoutRecompiling);

    private HotStack(HotSettings settings)
    {
        this.settings = settings;
        processes = new LabProcesses(settings.Folder);
    }

    /// <summary>Whether Prometheus runs; it is not installed everywhere.</summary>
    public bool HasPrometheus { get; private set; }

    /// <summary>Whether there is a viewer of traces.</summary>
    public bool HasViewer { get; private set; }

    /// <summary>Completes when a part of the lab has ended by itself.</summary>
    public Task<ChildProcess> Failed => AnyExitedAsync();

    /// <summary>Starts everything, and returns when each shard is where it belongs and has answered.
    /// <exception cref="CommandException">A part did not start.</exception></summary>
    public static async Task<HotStack> StartAsync(HotSettings settings, CancellationToken cancellationToken)
    {
        var stack = new HotStack(settings);
        try
        {
            stack.ChooseCollector();
            await stack.StartServerAsync(cancellationToken);
            await Task.WhenAll(Enumerable.Range(0, HotSettings.Shards)
                .Select(number => stack.StartShardAsync(number, cancellationToken)));
            await stack.PinAsync(cancellationToken);
            await stack.StartGatewayAsync("gateway", settings.GatewayPort, settings.Cache, cancellationToken);
            stack.HasPrometheus = settings.PrometheusPort > 0
                && HotPrograms.StartPrometheus(settings, stack.processes) is not null;
            await stack.WarmUpAsync(cancellationToken);
            return stack;
        }
        catch
        {
            await stack.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts a gateway before the data shards.</summary>
    public async Task StartGatewayAsync(string name, int port, string cache, CancellationToken cancellationToken) =>
        own.Add(await processes.StartAsync(
            name,
            [
                "lab", "hot-partition", "gateway", "--server", $"{settings.Server}",
                "--namespace", HotSettings.Namespace, "--port", $"{port}", "--cache", cache,
            ],
            GatewayPhrase,
            new Dictionary<string, string>(environment) { ["OTEL_SERVICE_NAME"] = "api-gateway" },
            cancellationToken));

    /// <summary>Ends it in good order: the shards do not move, as the lab ends as a whole.</summary>
    public ValueTask DisposeAsync() => processes.DisposeAsync();

    private void ChooseCollector()
    {
        if (settings.Collector is { } collector)
        {
            environment[HotPrograms.CollectorVariable] = collector.ToString();
            environment["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf";
            environment["OTEL_METRICS_EXPORTER"] = environment["OTEL_LOGS_EXPORTER"] = "none";
            environment["OTEL_BSP_SCHEDULE_DELAY"] = "500";
            return;
        }
        if (settings.TracePort == 0)
            return;
        HasViewer = HotPrograms.StartViewer(settings, processes) is not null;
        if (HasViewer)
            environment[HotPrograms.CollectorVariable] = HotSettings.At(settings.OtlpPort).ToString();
    }

    private async Task StartServerAsync(CancellationToken cancellationToken) => own.Add(await processes.StartAsync(
        "server",
        [
            "server", "--listen", $"127.0.0.1:{settings.ListenPort}", "--http", $"127.0.0.1:{settings.HttpPort}",
            "--namespace", HotSettings.Namespace, "--shards", $"{HotSettings.Shards}", .. settings.ServerArguments,
        ],
        ShardServer.ReadyPhrase,
        environment,
        cancellationToken));

    private async Task StartShardAsync(int number, CancellationToken cancellationToken)
    {
        var shard = await processes.StartAsync(
            $"shard-{number}",
            [
                "lab", "hot-partition", "shard", "--server", $"{settings.Server}", "--namespace", HotSettings.Namespace,
                "--id", $"{number}", "--port", $"{settings.ShardPort + number}",
                "--service-time", new Duration(settings.ServiceTime).ToString(),
                "--slots", $"{settings.Slots}", "--queue", $"{settings.Places}",
            ],
            DataShardCommand.ReadyPhrase,
            environment,
            cancellationToken);
        lock (own)
            own.Add(shard);
    }

    /// <summary>Shard k belongs to the instance on the k-th port, whatever the balance says.</summary>
    private async Task PinAsync(CancellationToken cancellationToken)
    {
        using var admin = new AdminClient(settings.Admin);
        const string Shards = $"namespaces/{HotSettings.Namespace}/shards";
        for (var waited = TimeSpan.Zero; waited < LabProcesses.StartTimeout; waited += Poll)
        {
            var shards = await admin.GetAsync<IReadOnlyList<ShardView>>(Shards, cancellationToken);
            if (shards.Count == HotSettings.Shards && shards.All(IsHome))
                return;
            foreach (var shard in shards.Where(shard => shard.Pin != Home(shard)))
            {
                await admin.PostAsync<ShardView>(
                    $"{Shards}/{shard.Id}/pin", new PinRequest(Home(shard)), cancellationToken);
            }
            await Task.Delay(Poll, cancellationToken);
        }
        throw new CommandException(ExitCode.Failed, "the shards did not get to their instances");

        static bool IsHome(ShardView shard) => shard.Owner == Home(shard) && shard.Phase == "stable";

        static string Home(ShardView shard) => $"shard-{shard.Id}";
    }

    /// <summary>The first requests of a process wait for its code to be compiled, and would look like heat.</summary>
    private async Task WarmUpAsync(CancellationToken cancellationToken)
    {
        using var client = new HotClient(settings);
        var rounds = 0;
        for (var waited = TimeSpan.Zero; waited < LabProcesses.StartTimeout; waited += Poll)
        {
            var answers = await Task.WhenAll(Enumerable.Range(0, WarmUpKeys).Select(number => client.IsAnsweredAsync(
                string.Create(CultureInfo.InvariantCulture, $"warm-up-{number}"), cancellationToken)));
            rounds = answers.All(isAnswered => isAnswered) ? rounds + 1 : 0;
            if (rounds == WarmUpRounds)
            {
                await client.ResetAsync(cancellationToken);
                return;
            }
            if (rounds == 0)
                await Task.Delay(Poll, cancellationToken);
        }
        throw new CommandException(ExitCode.Failed, "the gateway does not reach every shard");
    }

    private async Task<ChildProcess> AnyExitedAsync()
    {
        await Task.WhenAny(own.Select(process => process.Exited));
        return own.First(process => process.HasExited);
    }
}
