using Divvy.Commands.Processes;
using Divvy.Lab.Experiments;

namespace Divvy.Lab.HotPartition.Stages;

/// <summary>Programs of others that the lab starts where they are installed: Prometheus and a viewer of
/// traces.</summary>
internal static class HotPrograms
{
    public const string ViewerVariable = "DIVVY_TRACE_VIEWER";
    public const string CollectorVariable = "OTEL_EXPORTER_OTLP_ENDPOINT";
    private const string PrometheusName = "prometheus";
    private const string ViewerPath = "artifacts/aspire-dashboard/Aspire.Dashboard";

    /// <summary>Prometheus with the lab's parts as its targets. Null: it is not on the PATH.</summary>
    public static ChildProcess? StartPrometheus(HotSettings settings, LabProcesses processes)
    {
        if (LabProcesses.OnPath(PrometheusName) is not { } program)
            return null;
        var configuration = Path.Combine(settings.Folder, "prometheus.yml");
        File.WriteAllText(configuration, PrometheusConfiguration(settings));
        return processes.StartOther(PrometheusName, program, [
            $"--config.file={configuration}",
            $"--storage.tsdb.path={Path.Combine(settings.Folder, "prometheus")}",
            $"--web.listen-address=127.0.0.1:{settings.PrometheusPort}",
        ]);
    }

    /// <summary>Where the user has asked for traces; null: nowhere.</summary>
    public static string? OwnCollector =>
        Environment.GetEnvironmentVariable(CollectorVariable) is { Length: > 0 } url ? url : null;

    public static bool HasViewer => FindViewer() is not null;

    /// <summary>The standalone Aspire dashboard. Null: it is not installed, see eng/trace-viewer.sh.</summary>
    public static ChildProcess? StartViewer(HotSettings settings, LabProcesses processes) =>
        FindViewer() is not { } viewer ? null : processes.StartOther("traces", viewer, [], new()
        {
            ["ASPNETCORE_URLS"] = HotSettings.At(settings.TracePort).ToString(),
            ["ASPIRE_DASHBOARD_OTLP_ENDPOINT_URL"] = HotSettings.At(settings.OtlpPort).ToString(),
            // It listens on loopback alone, like the rest of the lab.
            ["ASPIRE_DASHBOARD_UNSECURED_ALLOW_ANONYMOUS"] = "true",
        });

    /// <summary>The jobs have the names that people look for, and the lab's runbook lists.</summary>
    public static string PrometheusConfiguration(HotSettings settings)
    {
        var jobs = Enumerable.Range(0, HotSettings.Shards)
            .Select(number => Job($"shard-{number}", settings.ShardPort + number))
            .Prepend(Job("api-gateway", settings.GatewayPort))
            .Append(Job("divvy-server", settings.HttpPort))
            .Append(Job(PrometheusName, settings.PrometheusPort));
        return $"global:\n  scrape_interval: 2s\nscrape_configs:\n{string.Concat(jobs)}";
    }

    private static string Job(string name, int port) =>
        $"  - job_name: {name}\n    static_configs:\n      - targets: ['127.0.0.1:{port}']\n";

    /// <summary>Where the variable says, or in the checkout that this program was built in.</summary>
    private static string? FindViewer()
    {
        if (Environment.GetEnvironmentVariable(ViewerVariable) is { Length: > 0 } named)
            return File.Exists(named) ? named : null;
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            var program = Path.Combine(folder.FullName, ViewerPath);
            if (File.Exists(program))
                return program;
        }
        return null;
    }
}
