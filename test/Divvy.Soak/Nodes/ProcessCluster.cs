using System.Diagnostics;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;
using Divvy.Programs.Running;
using Divvy.TestKit;

namespace Divvy.Soak.Nodes;

/// <summary>Performs a script's requests, faults and operator actions on real processes.</summary>
internal sealed class ProcessCluster(Fleet fleet, Journal journal) : ICluster, IAsyncDisposable
{
    private static readonly TimeSpan pollInterval = TimeSpan.FromMilliseconds(250);

    private readonly MoveWatch moves = new(fleet);

    public event Action? Moved
    {
        add => moves.Moved += value;
        remove => moves.Moved -= value;
    }

    /// <summary>The step of a rolling upgrade that runs beside the script.</summary>
    public Task Upgrade { get; set; } = Task.CompletedTask;

    public Task RunAsync(int node, Job job) => SendAsync(node, "run", job);

    public Task<Response> RequestAsync(int node, string user, string key, Job job) =>
        SendAsync(node, "request", job, ("Login", user), ("Idempotency-Key", key));

    public async Task DisturbAsync(Instruction fault)
    {
        journal.Note($"{fault}");
        try
        {
            await PerformAsync(fault);
            journal.Count(Instruction.WordOf(fault.Op));
        }
        catch (IOException failure)
        {
            journal.Note($"{fault} was not completed: {failure.Message}");
        }
    }

    public async Task HealAsync()
    {
        await Upgrade;
        foreach (var node in fleet.Nodes)
            node.Start();
        var clock = Stopwatch.StartNew();
        while (await FindProblemAsync().Within("a node's response") is { } problem)
        {
            if (fleet.Nodes.FirstOrDefault(node => node.HasExited) is { } dead)
                throw new TimeoutException($"The cluster cannot heal: {dead.Ports.Name} has exited.");
            if (clock.Elapsed > Eventually.Patience)
                throw new TimeoutException($"The cluster did not heal within {Eventually.Patience.TotalSeconds} s: {problem}");
            await Task.Delay(pollInterval);
        }

        journal.Note("all nodes serve");
    }

    public async Task<IReadOnlyList<ParkedWork>> ListParkedAsync() =>
        await ReadPagesAsync(HttpMethod.Get, "entities/work").SelectMany(page => page.Items).ToListAsync();

    public async Task ChangeParkedAsync(bool drops)
    {
        try
        {
            await ReadPagesAsync(HttpMethod.Post, drops ? "entities/parked/drop" : "entities/parked/retry").LastAsync();
        }
        catch (IOException failure) when (failure.Message.Contains("drop with no-handler", StringComparison.Ordinal))
        {
            // An owner runs the former release. The scripts of such rounds park no work that has a handler.
            await ReadPagesAsync(HttpMethod.Post, "entities/parked/drop?no-handler=true").LastAsync();
        }
    }

    public async Task PauseAsync(bool writes)
    {
        var node = AnyNode();
        var pause = await node.AdminAsync<Pause>(HttpMethod.Post, "pause", new { writes });
        var clock = Stopwatch.StartNew();
        while (pause.WaitingFor.Length > 0)
        {
            if (clock.Elapsed > Eventually.Patience)
                throw new IOException($"{pause.WaitingFor[0]} did not confirm the pause.");
            await Task.Delay(pollInterval);
            pause = await node.AdminAsync<Pause>(HttpMethod.Get, $"pause?id={pause.Id}");
        }
    }

    public async Task ResumeAsync() => await AnyNode().AdminAsync<object>(HttpMethod.Delete, "pause");

    public async Task<IReadOnlyList<ExportedValue>> ExportAsync() =>
        await ReadPagesAsync(HttpMethod.Get, "values/export").SelectMany(page => page.Values).ToListAsync();

    public async Task ImportAsync(IReadOnlyList<ExportedValue> values) => await AnyNode().PostAsync("values/import", new { values });

    public ValueTask DisposeAsync() => moves.DisposeAsync();

    private NodePorts AnyNode() => fleet.ChooseRunning(Random.Shared.Next());

    private Task PerformAsync(Instruction fault)
    {
        var node = fleet.Nodes[fault.Node];
        var next = fleet.Nodes[(fault.Node + 1) % Fleet.Size];
        var stopped = node == fleet.Survivor ? next : node;
        return fault.Op switch
        {
            Op.Move or Op.Split or Op.Merge => new ShardOperator(AnyNode()).ChangeAsync(fault),
            Op.Crash => stopped.RestartAsync(fault.Duration, kills: true),
            Op.Quit => stopped.RestartAsync(fault.Duration, kills: false),
            Op.PowerCut => Task.WhenAll(fleet.Nodes.Select(each => CutPowerAsync(each, fault.Duration))),
            Op.Freeze => node.FreezeAsync(fault.Duration),
            Op.Isolate => fleet.CutAsync(node.Ports.Name, fleet.Nodes.Select(other => other.Ports.Name), fault.Duration),
            Op.Cut => fleet.CutAsync(node.Ports.Name, [next.Ports.Name], fault.Duration),
            Op.NoDatabase when fleet.HasDatabase => fleet.CutAsync(node.Ports.Name, [Fleet.Database], fault.Duration),
            Op.NoDatabase => throw new IOException("There is no database."),
            _ => throw new NotSupportedException($"Only the simulator can perform \"{fault}\"."),
        };
    }

    private Task CutPowerAsync(NodeProcess node, TimeSpan duration) =>
        node == fleet.Survivor ? node.FreezeAsync(duration) : node.RestartAsync(duration, kills: true);

    private async Task<Response> SendAsync(int node, string path, Job job, params (string Name, string Value)[] headers)
    {
        // A client waits until some node takes requests. Otherwise most programs of a round with a power cut would not run.
        var clock = Stopwatch.StartNew();
        while (!fleet.Nodes.Any(one => one.IsRunning) && clock.Elapsed < Eventually.Patience)
            await Task.Delay(pollInterval);
        try
        {
            return await NodeClient.SendAsync(fleet.ChooseRunning(node).Application, HttpMethod.Post, path, job, headers);
        }
        catch (IOException failure)
        {
            return new Response(0, failure.Message);
        }
    }

    private async Task<string?> FindProblemAsync()
    {
        try
        {
            foreach (var node in fleet.Nodes)
            {
                if (!node.IsRunning)
                    return $"{node.Ports.Name} has not started.";
                var readiness = await NodeClient.SendAsync(node.Ports.Application, HttpMethod.Get, "ready");
                if (readiness.Body != "Healthy")
                    return $"{node.Ports.Name} is not ready: {readiness.Body}";
                if (!await new ShardOperator(node.Ports).AreAllServedAsync())
                    return $"{node.Ports.Name} lists a shard that is not served.";
            }

            return null;
        }
        catch (IOException failure)
        {
            return failure.Message;
        }
    }

    private async IAsyncEnumerable<Page> ReadPagesAsync(HttpMethod method, string route)
    {
        var node = AnyNode();
        var page = await node.AdminAsync<Page>(method, route);
        yield return page;
        while (page.Next is { } next)
        {
            page = await node.AdminAsync<Page>(method, $"{route}{(route.Contains('?') ? '&' : '?')}from={Uri.EscapeDataString(next)}");
            yield return page;
        }
    }

    private sealed record Page(ParkedWork[] Items, ExportedValue[] Values, string? Next);

    private sealed record Pause(long Id, string[] WaitingFor);
}
