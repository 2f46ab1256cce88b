using Divvy.Client.Storage;
using Divvy.Coordination.Admin;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;
using Divvy.Programs.Running;
using Divvy.Simulation.Nodes;
using Divvy.Simulation.World;
using Divvy.StorageFormats;

namespace Divvy.Simulation.Interpreters;

/// <summary>Takes a script's requests to simulated nodes. Operators use the code of the admin API.</summary>
internal sealed class SimulatedCluster(InterpreterNodes nodes) : ISimulatedCluster
{
    private const string Space = NodeRun.Space;

    private static readonly TimeSpan healWithin = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan pollEvery = TimeSpan.FromMilliseconds(200);
    private static readonly WorkFilter allParked = new(WorkGroup.Parked);

    private readonly NodeRun run = nodes.Run;
    private readonly Disturbances disturbances = new(nodes);

    public event Action? Moved
    {
        add => nodes.Moved += value;
        remove => nodes.Moved -= value;
    }

    public long EntityBytes => nodes.Running.Sum(process => process.EntityBytes);

    /// <summary>Beside a node that is lost for good, it is enough that the others serve.</summary>
    private bool IsHealthy => run.Machines.All(machine => machine.IsRetired || machine.Running is { HasSession: true, IsStopping: false })
        && (run.IsSettled || run.Machines.Exists(machine => machine.IsRetired));

    public Task RunAsync(int node, Job job) => OnNodeAsync(node, process => process.Programs.RunAsync(job));

    public async Task<Response> RequestAsync(int node, string user, string key, Job job)
    {
        var response = new Response(0, "");
        await OnNodeAsync(node, async process => response = await process.RequestAsync(user, key, job));
        return response;
    }

    public async Task<Response> RequestSingleCallAsync(int node, string entity, string key, Job job, bool isAtEntity)
    {
        var response = new Response(0, "");
        await OnNodeAsync(node, async process => response = await process.RequestSingleCallAsync(entity, key, job, isAtEntity));
        return response;
    }

    public Task DisturbAsync(Instruction fault) => disturbances.PerformAsync(fault);

    public async Task HealAsync()
    {
        run.World.Trace.Add(TraceKind.Phase, "run", "heals");
        nodes.Running.FindAll(process => !process.HasProjections).ForEach(process => process.Node.Process.Crash());
        for (var deadline = run.World.Now + healWithin; !IsHealthy; await run.World.Delay(pollEvery))
        {
            if (run.World.Now > deadline)
                throw new TimeoutException($"{run.Running.Count(node => node.HasSession)} nodes have a session");
        }
    }

    public async Task<IReadOnlyList<ParkedWork>> ListParkedAsync()
    {
        List<ParkedWork> all = [];
        await ReadPagesAsync(async (admin, from) =>
        {
            var page = await new EntityAdmin(admin).ListAsync(Space, allParked, from, ValueBatch.MaxValues, default);
            all.AddRange(page.Items.Select(item => new ParkedWork(item.Key, item.Call, item.Error)));
            return page.Next;
        });
        return all;
    }

    public Task ChangeParkedAsync(bool drops) =>
        ReadPagesAsync(async (admin, from) => (await new EntityAdmin(admin).ChangeAsync(Space, allParked, drops, from, default)).Next);

    public Task PauseAsync(bool writes) => nodes.AdministerAsync(async admin =>
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(30), admin.Time);
        var pauses = new PauseAdmin(admin);
        var pause = await pauses.PauseAsync(Space, new(writes), patience.Token);
        while (pauses.Get(Space, pause.Id).WaitingFor.Count > 0)
            await Task.Delay(pollEvery, admin.Time, patience.Token);
    });

    public Task ResumeAsync()
    {
        nodes.IsPaused = false;
        return nodes.AdministerAsync(admin => new PauseAdmin(admin).ResumeAsync(Space, null, isForced: false, default));
    }

    public async Task<IReadOnlyList<ExportedValue>> ExportAsync()
    {
        List<ExportedValue> all = [];
        await ReadPagesAsync(async (admin, from) =>
        {
            var page = await new ValueAdmin(admin).ListAsync(Space, null, from, ValueBatch.MaxValues, default);
            all.AddRange(page.Values.Select(value => new ExportedValue(value.Key, value.Bytes, value.Name, value.ExpiresMs)));
            return page.Next;
        });
        return all;
    }

    public Task ImportAsync(IReadOnlyList<ExportedValue> values) => nodes.AdministerAsync(admin =>
        new ValueAdmin(admin).ImportAsync(
            Space, [.. values.Select(value => new ValueView(value.Key, value.Bytes, value.Name, value.ExpiresMs))], default));

    public async Task<bool> HasExpiredValuesAsync()
    {
        try
        {
            foreach (var shard in run.Running.SelectMany(node => node.Shards.All).ToList())
            {
                var page = await shard.Reader.ReadAsync((engine, claim, token) => engine.FindDueAsync(claim, 0, shard.NowMs, "", token));
                if (page.Entries.Count > 0)
                    return true;
            }

            return false;
        }
        catch (ShardStoreException)
        {
            // The shard has just moved, so the check must be made again.
            return true;
        }
    }

    public void AdvanceClocks(TimeSpan time)
    {
        run.World.Trace.Add(TraceKind.Phase, "run", $"{time.TotalDays} days pass");
        run.ClockOffset += time;
        foreach (var node in run.Running)
            ((SimClock)node.Process.Clock).Skew += time;
    }

    public void Replace() => disturbances.RestartAll(() =>
    {
        run.Machines.ForEach(machine => machine.ReplaceDisks());
        run.ForgetCluster();
        nodes.Database = nodes.NewDatabase();
        nodes.IsPaused = true;
    });

    /// <summary>A client waits until some node takes requests, as it would behind a load balancer.</summary>
    private async Task OnNodeAsync(int node, Func<InterpreterProcess, Task> request)
    {
        for (var deadline = run.World.Now + healWithin; nodes.IsPaused || nodes.Serving.Count == 0; await run.World.Delay(pollEvery))
        {
            if (run.World.Now > deadline)
                return;
        }

        var serving = nodes.Serving;
        var process = serving[node % serving.Count];
        await process.Node.RunAsync(() => request(process));
    }

    /// <param name="read">Handles the page at a cursor, and returns the next cursor.</param>
    private Task ReadPagesAsync(Func<AdminServices, string?, Task<string?>> read) => nodes.AdministerAsync(async admin =>
    {
        var next = await read(admin, null);
        while (next is not null)
            next = await read(admin, next);
    });
}
