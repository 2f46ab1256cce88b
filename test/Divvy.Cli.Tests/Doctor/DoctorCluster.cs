using System.Text.Json;
using Divvy.Client.Etcd;
using Divvy.Commands.Output;
using Divvy.Coordination;
using Divvy.Coordination.Doctor;
using Divvy.Server;
using Divvy.Server.Addresses;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.Extensions.Logging.Abstractions;

namespace Divvy.Cli.Tests.Doctor;

/// <summary>Real servers <c>n1</c>, <c>n2</c>, ... in this process, with the namespace <c>default</c>.</summary>
internal sealed class DoctorCluster() : LocalCluster("default")
{
    /// <summary>Where there is one, a file system in memory, so that a busy machine has no slow disk.</summary>
    private readonly string root = Path.Combine(
        Directory.Exists("/dev/shm") ? "/dev/shm" : Path.GetTempPath(), $"divvy-doctor-{Guid.NewGuid():n}");

    private ShardServer[] servers = [];

    public ShardServerOptions[] Options { get; private set; } = [];

    /// <summary>The flags with which the command reaches the cluster.</summary>
    public string[] Flags { get; set; } = [];

    public static async Task<DoctorCluster> StartAsync(int count, Action<ShardServerOptions>? configure = null)
    {
        var cluster = new DoctorCluster();
        var peers = string.Join(',', Enumerable.Range(1, count).Select(n => $"n{n}=http://127.0.0.1:{FreePort.Probe()}"));
        PeerList.TryParse(peers, out var list, out var error).ShouldBeTrue(error);
        cluster.Options =
        [
            .. Enumerable.Range(1, count).Select(n => new ShardServerOptions
            {
                Id = $"n{n}",
                Listen = ListenAddress.Loopback(FreePort.Probe()),
                Http = ListenAddress.Loopback(FreePort.Probe()),
                Namespace = "default",
                SessionTtl = TimeSpan.FromMinutes(2),
                Store = { Name = $"n{n}", DataDirectory = cluster.File($"n{n}"), Peers = count > 1 ? list : null },
            }),
        ];
        Array.ForEach(cluster.Options, options => configure?.Invoke(options));
        cluster.servers = await Task.WhenAll(
            cluster.Options.Select(options => ShardServer.StartAsync(options, NullLoggerFactory.Instance, default))).Within("the servers");
        cluster.Parts.AddRange(cluster.servers);
        cluster.Address = new Uri($"http://{cluster.Options[0].Listen}");
        cluster.Flags = ["--server", $"{cluster.Options[0].Http}"];
        return cluster;
    }

    public string File(string name) => Path.Combine(Directory.CreateDirectory(root).FullName, name);

    public async Task StopAsync(int index)
    {
        Parts.Remove(servers[index]);
        await servers[index].DisposeAsync();
    }

    public EtcdClient Connect() => Own(new EtcdClient(new() { Endpoints = [Address], Timeout = Eventually.Patience }));

    /// <summary>Adds a server without a port or a member of its own.</summary>
    public async Task AddServerAsync(CoordinationOptions options, TimeProvider? time = null)
    {
        var server = Own(new CoordinationServer(options with { TakesReports = true }, Connect(), time));
        await server.StartAsync();
    }

    public async Task<(ExitCode Code, CapturedConsole Console)> RunAsync(params string[] words)
    {
        var console = new CapturedConsole();
        return (await console.RunAsync([.. words, .. Flags]), console);
    }

    /// <summary>Runs the command until its results pass. A starved machine can miss a time limit.</summary>
    /// <param name="check">Gets each result that is not <c>ok</c> or a note, as <c>status check where: message advice</c>.</param>
    /// <param name="flags">Further flags.</param>
    public Task ExpectAsync(Action<string[]> check, params string[] flags) =>
        Eventually.HoldsAsync(async () => check(await FindAsync(flags)));

    /// <summary>Waits until the results are exactly those that these patterns match, in order.</summary>
    public Task ExpectAsync(params string[] patterns) => ExpectAsync(found =>
    {
        found.Length.ShouldBe(patterns.Length, string.Join('\n', found));
        foreach (var (line, pattern) in found.Zip(patterns))
            line.ShouldMatch(pattern);
    });

    /// <summary>Waits for a run without findings. No run on the way may blame a disk or a clock.</summary>
    public async Task ExpectHealthyAsync(int members)
    {
        string[] found = [];
        await Eventually.Until(
            async () =>
            {
                found = await FindAsync([]);
                found.ShouldNotContain(line => line.StartsWith("problem disks member") || line.StartsWith("problem clocks"));
                return found.Length == 0 && Last.Servers.Count == members;
            },
            () => $"{members} healthy servers: {string.Join('\n', found)}");
    }

    /// <summary>The output of the last run.</summary>
    public DoctorReport Last { get; private set; } = null!;

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        if (Directory.Exists(root))
            Directory.Delete(root, recursive: true);
    }

    private async Task<string[]> FindAsync(string[] flags)
    {
        var (code, console) = await RunAsync(["doctor", "-o", "json", .. flags]);
        if (code == ExitCode.Unreachable)
            return [console.Error];
        Last = JsonSerializer.Deserialize<DoctorReport>(console.Output, JsonSerializerOptions.Web)!;
        string[] found =
        [
            .. from result in Last.Results
               where result.Status is CheckResult.Problem or CheckResult.Skipped
               select $"{result.Status} {result.Check} {result.Where}: {result.Message} {result.Advice}",
        ];
        code.ShouldBe(found.Length == 0 ? ExitCode.Ok : ExitCode.Failed, console.Error);
        return found;
    }
}
