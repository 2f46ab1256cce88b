using System.Text.Json;
using Divvy.Commands.Output;
using Divvy.Commands.Processes;
using Divvy.Lab.Experiments;

namespace Divvy.Lab.EtcdLab.Clusters;

/// <summary>A Prometheus that scrapes the members every second.</summary>
internal static class LabPrometheus
{
    public const int KnownPort = 9090;
    public const string Missing = "Prometheus is not on the PATH (Debian: prometheus)";

    private const string Name = "prometheus";

    public static bool IsInstalled => LabProcesses.OnPath(Name) is not null;

    /// <summary>Returns its address when it has scraped every member.</summary>
    public static async Task<Uri> StartAsync(
        LabTarget target, int port, LabProcesses processes, CancellationToken cancellationToken)
    {
        if (!FreePort.CanListen(port))
            throw new CommandException(ExitCode.Conflict, $"port {port} is taken: use --no-prometheus or --free-ports");
        var configuration = Path.Combine(processes.Folder, "prometheus.yml");
        await File.WriteAllTextAsync(configuration, Configuration(target), cancellationToken);
        processes.StartOther(Name, Name, [
            $"--config.file={configuration}",
            $"--storage.tsdb.path={Path.Combine(processes.Folder, Name)}",
            $"--web.listen-address=127.0.0.1:{port}",
        ]);
        var address = new Uri(LabMember.Url(port));
        using var http = new LabHttp();
        await Readiness.WaitAsync(processes, "Prometheus has scraped every member", SeesAllAsync, cancellationToken);
        return address;

        async Task<bool> SeesAllAsync()
        {
            var answer = await http.GetAsync(new Uri(address, "/api/v1/query?query=up%3E0"), cancellationToken);
            return JsonElement.Parse(answer).GetProperty("data").GetProperty("result").GetArrayLength()
                == target.Names.Count;
        }
    }

    /// <summary>JSON, which is YAML too and quotes any path.</summary>
    private static string Configuration(LabTarget target)
    {
        var job = new
        {
            job_name = "etcd",
            scheme = target.Access.Endpoints[0].Scheme,
            tls_config = new
            {
                ca_file = Full(target.TlsFiles.Authorities),
                cert_file = Full(target.TlsFiles.Certificate),
                key_file = Full(target.TlsFiles.Key),
                insecure_skip_verify = target.Access.Channels.TrustsAnyServer,
            },
            static_configs = target.Access.Endpoints.Zip(target.Names, (endpoint, instance) =>
                new { targets = new[] { endpoint.Authority }, labels = new { instance } }),
        };
        var global = new { scrape_interval = "1s" };
        return JsonSerializer.Serialize(new { global, scrape_configs = new[] { job } });

        static string Full(string? file) => file is null ? "" : Path.GetFullPath(file);
    }
}
