using System.ComponentModel;
using Divvy.Commands.Output;
using Divvy.Commands.Processes;
using Divvy.Lab.Benchmarking.Sessions;
using Divvy.Lab.Bridging;
using Divvy.Lab.Experiments;
using Divvy.Server.Addresses;

namespace Divvy.Lab.EtcdLab.Clusters;

/// <summary>Three members that the lab starts, with their bridges and failpoints. Dispose it before its processes.
/// </summary>
internal sealed class OwnCluster(ClusterSettings settings, LabProcesses processes) : IAsyncDisposable
{
    private readonly Stack<IAsyncDisposable> standIns = new();

    /// <summary>Returns when every member is healthy.</summary>
    /// <exception cref="CommandException">A port is taken, or a member did not start.</exception>
    public async Task<LabTarget> StartAsync(CancellationToken cancellationToken)
    {
        var members = settings.TakesFreePorts
            ? LabMember.From(FreePort.Find(LabMember.Count * LabMember.PortsEach))
            : LabMember.Known;
        if (members.SelectMany(one => one.Ports).FirstOrDefault(port => !FreePort.CanListen(port)) is > 0 and var taken)
            throw new CommandException(ExitCode.Conflict, $"port {taken} is taken: free it, or use --free-ports");
        await StartBridgesAsync(members, cancellationToken);
        var children = members.Select(member => Start(member, members)).ToList();
        using var http = new LabHttp();
        foreach (var member in members)
        {
            var health = new Uri($"{LabMember.Url(member.Client)}/health");
            await Readiness.WaitAsync(
                processes,
                $"{member.Name} is healthy",
                async () => (await http.GetAsync(health, cancellationToken)).Contains("true", StringComparison.Ordinal),
                cancellationToken);
        }
        var hasFailpoints = settings.Etcd is null || !FreePort.CanListen(members[0].Failpoints);
        var usesStrace = !hasFailpoints && await StandInAsync(members.Zip(children), cancellationToken);
        return new LabTarget(
            new BenchSettings { Endpoints = Urls(member => member.Client) },
            hasFailpoints || usesStrace ? Urls(member => member.Failpoints) : [],
            settings.BridgeFlags is null ? [] : Urls(member => member.Control))
        {
            Names = [.. members.Select(member => member.Name)],
            UsesStrace = usesStrace,
        };

        Uri[] Urls(Func<LabMember, int> port) => [.. members.Select(member => new Uri(LabMember.Url(port(member))))];
    }

    public async ValueTask DisposeAsync()
    {
        while (standIns.TryPop(out var part))
            await part.DisposeAsync();
    }

    private string FolderOf(LabMember member) => Path.Combine(processes.Folder, member.Name);

    private Task StartBridgesAsync(IEnumerable<LabMember> members, CancellationToken cancellationToken) =>
        settings.BridgeFlags is not { } flags
            ? Task.CompletedTask
            : Task.WhenAll(members.Select(member => processes.StartAsync(
                $"bridge-to-{member.Name}",
                ["bridge", $"{member.Bridge}", $"{member.Peer}", $"--control={member.Control}", .. flags],
                BridgeCommand.ReadyPhrase,
                cancellationToken)));

    private ChildProcess Start(LabMember member, IReadOnlyList<LabMember> all)
    {
        var arguments = settings.Arguments(member, all, FolderOf(member));
        var own = OwnBinary.Find();
        try
        {
            return processes.StartOther(
                member.Name,
                settings.Etcd ?? own.FileName,
                settings.Etcd is null ? [.. own.FirstArguments, .. arguments, SupervisedOption.Name] : arguments,
                new() { ["GOFAIL_HTTP"] = $"127.0.0.1:{member.Failpoints}" });
        }
        catch (Win32Exception failure)
        {
            throw new CommandException(ExitCode.NotFound, $"cannot start {member.Name}: {failure.Message}", failure);
        }
    }

    private async Task<bool> StandInAsync(
        IEnumerable<(LabMember, ChildProcess)> members, CancellationToken cancellationToken)
    {
        if (LabProcesses.OnPath("strace") is not { } strace)
            return false;
        foreach (var (member, child) in members)
        {
            var points = new StraceFailpoints(strace, child.Id, FolderOf(member));
            standIns.Push(points);
            standIns.Push(
                await ControlPort.StartAsync(ListenAddress.Loopback(member.Failpoints), points.Map, cancellationToken));
        }
        return true;
    }
}
