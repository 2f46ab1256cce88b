using Divvy.TestKit;
using Divvy.TestKit.Databases;
using Divvy.TestKit.Links;

namespace Divvy.Soak.Nodes;

/// <summary>The nodes, their data directories, and the links between them and to their database.</summary>
internal sealed class Fleet : IAsyncDisposable
{
    public const int Size = 3;
    public const string Database = "database";

    private readonly TempDirectory data = new("soak");
    private readonly LinkTable links = new();
    private readonly NodePorts[] ports = [.. Enumerable.Range(1, Size).Select(number => new NodePorts($"n{number}"))];
    private readonly Postgres? postgres;

    public Fleet(string executable, string[] arguments, Postgres? postgres, Journal journal)
    {
        this.postgres = postgres;
        Nodes = Array.ConvertAll(ports, node => new NodeProcess(node, [.. arguments, .. ArgumentsOf(node)], Clock, journal)
        {
            Executable = executable,
            OpenProxies = () => [.. OpenProxies(node)],
        });
    }

    public IReadOnlyList<NodeProcess> Nodes { get; }

    public bool HasSurvivor { get; init; }

    /// <summary>The node that no fault stops, or null.</summary>
    public NodeProcess? Survivor => HasSurvivor ? Nodes[0] : null;

    public NodeClock Clock { get; } = new();

    public bool HasDatabase => postgres is not null;

    /// <summary>The size of the database on disk, without its write-ahead log. Null: there is none.</summary>
    public async Task<long?> MeasureDatabaseAsync() =>
        postgres is null ? null : long.Parse(await postgres.AskAsync("SELECT pg_database_size(current_database())"));

    /// <summary>The size of the nodes' directories.</summary>
    /// <exception cref="IOException">A file was deleted meanwhile.</exception>
    public long MeasureFiles() => new DirectoryInfo(data.Path).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Length);

    /// <exception cref="IOException">No node is running.</exception>
    public NodePorts ChooseRunning(int number)
    {
        var running = Nodes.Where(node => node.IsRunning).ToList();
        return running.Count > 0 ? running[number % running.Count].Ports : throw new IOException("No node is running.");
    }

    /// <summary>Holds all bytes between a node and others. Afterwards they arrive late, or their connections break.</summary>
    public async Task CutAsync(string node, IEnumerable<string> others, TimeSpan duration)
    {
        var cut = others.Except([node]).SelectMany(other => new[] { (node, other), (other, node) }).ToList();
        links.Cut(cut);
        await Task.Delay(duration);
        links.Heal(cut, aborts: Random.Shared.Next(2) == 0);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in Nodes)
            await node.DisposeAsync();
        Clock.Dispose();
        data.Dispose();
    }

    private string[] ArgumentsOf(NodePorts node)
    {
        var peers = string.Join(',', ports.Select(peer => $"127.0.0.1:{peer.NodeProxy}"));
        string[] discovery = HasDatabase
            ? ["--Divvy:Node:Diskless=true", $"--Database={Postgres.ConnectionTo($"127.0.0.1:{node.DatabaseProxy}")}"]
            : [$"--Divvy:Node:Peers={peers}"];
        return [.. node.Arguments, .. discovery, $"--Divvy:Node:DataDirectory={data.File(node.Name)}"];
    }

    private IEnumerable<LinkProxy> OpenProxies(NodePorts node)
    {
        yield return Open(node.NodeProxy, node.Node);
        yield return Open(node.ApplicationProxy, node.Application);
        if (postgres is not null)
            yield return new LinkProxy(node.DatabaseProxy, postgres.Port, Database, links, _ => node.Name);

        LinkProxy Open(int port, int target) => new(port, target, node.Name, links, source => FindCaller(source, port));
    }

    /// <summary>Rejects a connection of unknown origin, because it would pass every partition.</summary>
    private string FindCaller(int sourcePort, int proxyPort)
    {
        var owner = SocketOwners.Find(sourcePort, proxyPort, Nodes.Select(node => node.ProcessId));
        var caller = Nodes.FirstOrDefault(node => node.ProcessId == owner);
        return caller?.Ports.Name ?? throw new IOException($"No node has connected from port {sourcePort}.");
    }
}
