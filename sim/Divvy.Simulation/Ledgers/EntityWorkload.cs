using Divvy.Entities;
using Divvy.Simulation.Faults;
using Divvy.Simulation.Nodes;
using Divvy.Simulation.Runs;
using Divvy.Simulation.World;

namespace Divvy.Simulation.Ledgers;

/// <summary>Nodes run <see cref="Ledger"/>s through the faults of the nodes' workload, while an operator moves, splits
/// and merges shards. In the calm that follows no call may fail. At the end all timers, messages, effects and records
/// must have taken effect, the projected table must equal the states, and a flood on one key must be rejected. In some
/// runs only some processes have the projection until the calm, and some end with a backlog of slow messages.</summary>
internal sealed class EntityWorkload : IWorkload
{
    private readonly Dictionary<NodeProcess, LedgerProcess> processes = [];

    public IReadOnlyList<FaultKind> FaultKinds => NodeFaults.Kinds;

    public async Task RunAsync(SimWorld world, SimulationOptions options, FaultPlan faults, RunReport report)
    {
        var (run, book) = (new NodeRun(world, options.Members, report), new LedgerBook(report));
        var isUpgrading = run.Random.Chance(0.3);
        run.Application = node =>
        {
            processes[node] = new(run, node, book, hasProjection: !isUpgrading || run.Random.Chance(0.5));
            return new LedgerCaller(run, processes[node], book).RunAsync;
        };
        var rejecting = run.Random.Pick([0, 0.02, 0.2]);
        run.RejectsWrite = () => world.Now < options.Faulty && run.Random.Chance(rejecting);
        run.Machines.ForEach(machine => machine.Start());
        FaultInjector.Arm(world, faults, new NodeFaults(run));
        await MeddleAsync(run, book, options.Faulty);

        world.Trace.Add(TraceKind.Phase, "run", "heals");
        isUpgrading = false;
        foreach (var node in run.Running.Where(node => !processes[node].HasProjection).ToList())
            node.Process.Crash();
        var isSettled = await run.RequireAsync("liveness", "no cluster of all nodes", options.HealWithin, () =>
        {
            run.Machines.ForEach(machine => machine.Start());
            return run.IsSettled;
        });
        if (!isSettled)
            return;
        book.IsCalm = true;
        await MeddleAsync(run, book, TimeSpan.FromSeconds(3));
        book.IsOver = true;
        await run.RequireAsync("liveness", "calls have not ended", options.HealWithin, () => book.InFlight == 0);

        var last = processes[run.Running.First()];
        await last.Node.RunAsync(() => JudgeAsync(run, book, last, world.Now + (2 * options.HealWithin)));
    }

    private static async Task MeddleAsync(NodeRun run, LedgerBook book, TimeSpan lasts)
    {
        for (var end = run.World.Now + lasts; run.World.Now <= end; await run.World.Delay(TimeSpan.FromSeconds(1)))
        {
            for (var count = run.Random.Below(5); count > 0; count--)
            {
                var key = run.Random.Pick(LedgerBook.Keys);
                book.Records.Add((key, book.Records.Count(record => record.Key == key) + 1));
            }

            if (run.Random.Pick(run.Machines).Running is { } node)
                node.Watch(node.RunAsync(() => NodeWorkload.MeddleAsync(run, node)));
        }
    }

    private static async Task JudgeAsync(NodeRun run, LedgerBook book, LedgerProcess process, TimeSpan deadline)
    {
        var states = new Dictionary<string, LedgerState>();
        do
        {
            await process.DelayAsync(500);
            foreach (var key in LedgerBook.Keys)
                states[key] = await process.Client.Get<Ledger>(key).ReadAsync();
        }
        while (book.FindPending(states) is not null && run.World.Now < deadline);

        book.Judge(states);
        if (book.FindPending(states) is var (checker, what))
            run.Report.Violated(checker, what);
        await JudgeOutsideAsync(run, book.Outside, process, deadline);
        var flood = Task.WhenAll(Enumerable.Range(0, 3 * LedgerProcess.MaxQueuedTurns)
            .Select(number => process.Client.Get<Ledger>("flooded").AddAsync(number, 100, fails: false)));
        await ((Task)flood).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (flood.Exception?.InnerException is not EntityException { Failure: EntityFailure.Overloaded })
            run.Report.Violated("bounded", "a flood on one key was not rejected");
        if (run.Random.Chance(0.1))
            await WorkOffBacklogAsync(run, book, process);
    }

    private static async Task JudgeOutsideAsync(NodeRun run, OutsideWorld outside, LedgerProcess process, TimeSpan deadline)
    {
        Dictionary<string, TillState> tills = [];
        Dictionary<string, int> tallies = [];
        foreach (var key in OutsideWorld.TallyKeys)
            tallies[key] = await process.Client.Get<Tally>(key).ReadAsync();
        do
        {
            await process.DelayAsync(tills.Count == 0 ? 0 : 500);
            foreach (var key in LedgerBook.Keys)
                tills[key] = await process.Client.Get<Till>(key).ReadAsync();
        }
        while (outside.FindPending(tills, tallies) is not null && run.World.Now < deadline);

        outside.Judge(tills);
        if (outside.FindPending(tills, tallies) is var (checker, what))
            run.Report.Violated(checker, what);
    }

    /// <summary>The messages take longer in all than a call may, and must be done at the method's own rate.</summary>
    private static async Task WorkOffBacklogAsync(NodeRun run, LedgerBook book, LedgerProcess process)
    {
        const int Senders = 6;
        var deadline = run.World.Now + (Senders * LedgerBook.WorkLasts / 0.9);
        await Task.WhenAll(Enumerable.Range(0, Senders).Select(sender => process.Client.Get<Ledger>($"order-{sender}").OrderAsync("slow")));
        while (run.World.Now < deadline)
            await process.DelayAsync(500);
        var begun = book.WorkBegun;
        var done = (await process.Client.Get<Ledger>("slow").ReadAsync()).Worked;
        if (begun != Senders || done != Senders)
            run.Report.Violated("progress", $"of {Senders} slow messages, {done} are done, and the method was begun {begun} times");
    }
}
