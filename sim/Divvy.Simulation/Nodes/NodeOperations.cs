using Divvy.Node.Clustering;
using Divvy.Simulation.World;

namespace Divvy.Simulation.Nodes;

/// <summary>What operators and their disks do to a healthy cluster, each with what must hold then. Nothing else goes
/// wrong meanwhile: no protocol keeps its promises when a voter forgets and another fails at the same time.</summary>
internal sealed class NodeOperations(NodeRun run)
{
    private static readonly TimeSpan patience = TimeSpan.FromSeconds(30);

    private List<NodeMachine> Machines => run.Machines;

    private NodeMachine? Leader => Machines.Find(machine => machine.Running?.Loop.Server?.Store.Members.IsLeader == true);

    /// <summary>True: all nodes have to become one cluster again.</summary>
    public async Task<bool> RunOneAsync()
    {
        List<(string Name, Func<Task<bool>> Run)> possible =
        [
            ("stops one by one", StopOneByOneAsync), ("stops together", StopTogetherAsync),
            ("replacements", ReplaceOneByOneAsync), ("slow disks", SlowDisksAsync), ("clones", CloneAsync),
        ];
        if (run.Eligible.Count >= 3)
            possible.AddRange([("hung disks", HangDiskAsync), ("old volumes", OldVolumeAsync), ("forks", ForkAsync)]);
        // Rolled-back volumes issue generations again, which a database rejects until an operator raises them.
        possible.RemoveAll(one => one.Name == "forks" && run.Values.HasDatabase);
        // Half of the runs that have memberless nodes.
        if (new MemberlessOperations(run).Possible() is { Count: > 0 } special && run.Random.Chance(0.5))
            possible = special;
        if (run.Members.Count >= 3 && run.World.Fork("probed replacements").Chance(0.1))
            possible = [("probed replacements", ReplaceDisksByReadinessAsync)];
        if (run.CanSurviveZones && run.World.Fork("lost zones").Chance(0.4))
            possible = [("lost zones", LoseZonesAsync)];
        var (name, operation) = run.Random.Pick(possible);
        // Until every node has greeted every other one since the last fault.
        await run.World.Delay(TimeSpan.FromSeconds(3));
        if (!run.IsSettled)
            return true;
        run.World.Trace.Add(TraceKind.Phase, "run", name);
        run.Report.Count($"operations: {name}");
        return await operation();
    }

    private async Task<bool> StopOneByOneAsync()
    {
        var order = Shuffled();
        if (run.KeepsVotes && run.Random.Chance(0.7))
            return await StopAllInTurnAsync(order);
        foreach (var machine in order.Except(order.Where(one => !one.NeverMember).Take(run.Random.Between(1, 2))))
            await machine.Running!.StopAsync(leaves: run.KeepsVotes);
        return await RequireWritesAsync("graceful stops", patience);
    }

    /// <summary>Votes pass to the nodes that stop last, while there are more nodes than votes.</summary>
    private async Task<bool> StopAllInTurnAsync(List<NodeMachine> order)
    {
        var allVote = run.Members[0].Running!.Loop.Server!.Members.Count(one => one.IsVoter) == run.Eligible.Count;
        var pace = TimeSpan.FromSeconds(run.Random.Pick([0, 3, 8]));
        foreach (var machine in order)
        {
            await machine.Running!.StopAsync(leaves: false);
            await run.World.Delay(pace);
        }

        var withDisks = order.FindAll(machine => !machine.NeverMember);
        withDisks[..(allVote ? (withDisks.Count / 2) + 1 : withDisks.Count - 1)].ForEach(machine => machine.Start());
        return await RequireWritesAsync("votes are kept", patience);
    }

    private async Task<bool> StopTogetherAsync()
    {
        var members = run.Members[0].Running!.Loop.Server!.Members;
        var voters = Shuffled().FindAll(machine => members.Any(one => one.IsVoter && one.Name == machine.Name));
        await Task.WhenAll(Machines.Select(async machine =>
        {
            await run.World.Delay(run.Random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(1)));
            await machine.Running!.StopAsync(leaves: false);
        }));
        voters[..((voters.Count / 2) + 1)].ForEach(machine => machine.Start());
        return await RequireWritesAsync("votes are kept", patience);
    }

    private async Task<bool> ReplaceOneByOneAsync()
    {
        foreach (var old in Shuffled())
        {
            var successor = new NodeMachine(run, $"{old.Name}b") { NeverMember = old.NeverMember, Zone = old.Zone };
            Machines.Add(successor);
            successor.Start();
            var ready = successor.Running!.Loop.Ready;
            if (!await run.RequireAsync("graceful stops", $"{successor.Name} is not ready", patience, () => ready.IsCompleted))
                return false;
            await old.Running!.StopAsync(leaves: false);
            Machines.Remove(old);
        }

        // Beside two nodes, the last one that stopped stays the third voter.
        return await RequireWritesAsync("graceful stops", patience) && run.Eligible.Count != 2;
    }

    /// <summary>Each member crashes and loses its disks as soon as the one before it reports that it is ready again.
    /// </summary>
    private async Task<bool> ReplaceDisksByReadinessAsync()
    {
        foreach (var machine in Shuffled().FindAll(run.Members.Contains).Take(Autopilot.MaxVoters))
        {
            machine.Running!.Process.Crash();
            machine.TakeDisksOf(new NodeMachine(run, "empty"));
            machine.Start();
            var node = machine.Running!;
            for (var end = run.World.Now + patience; !IsReady(node) && run.World.Now < end;)
                await run.World.Delay(TimeSpan.FromMilliseconds(5));
            if (!await run.RequireAsync("readiness", $"{machine.Name} is not ready", patience, () => IsReady(node)))
                return false;
        }

        return true;

        static bool IsReady(NodeProcess node) => node is { HasSession: true, Loop.MemberLag: null };
    }

    /// <summary>Each zone in turn is cut off from the others.</summary>
    private async Task<bool> LoseZonesAsync()
    {
        foreach (var zone in Shuffled().GroupBy(machine => machine.Zone, machine => machine.Name))
        {
            using (run.Network.Cut((from, to) => zone.Contains(from) != zone.Contains(to)))
            {
                // Until the sessions in the zone are over, so that only writes of the others count.
                await run.World.Delay(TimeSpan.FromSeconds(5));
                if (!await RequireWritesAsync("lost zones", TimeSpan.FromSeconds(20)))
                    return false;
            }

            if (!await run.RequireAsync("lost zones", $"{zone.Key} does not return", 2 * patience, () => run.IsSettled))
                return false;
        }

        return true;
    }

    private async Task<bool> SlowDisksAsync()
    {
        var term = run.Raft.LastElected;
        var latency = TimeSpan.FromSeconds(run.Random.Pick([0.1, 1, 5]));
        Machines.ForEach(machine => machine.MemberDisk.Faults.SyncLatency = latency);
        await run.World.Delay(TimeSpan.FromSeconds(12));
        var isSteady = run.Raft.LastElected == term && Leader is not null;
        if (!isSteady)
            run.Report.Violated("slow disks", $"the leader of term {term} gave way though all syncs take {latency}");
        Machines.ForEach(machine => machine.HealDisks());
        return isSteady;
    }

    private async Task<bool> HangDiskAsync()
    {
        var machine = (run.Random.Chance(0.5) ? Leader : null) ?? run.Random.Pick(run.Members);
        machine.MemberDisk.Faults.IsHung = true;
        // 10 s for the cluster; the rest for writers, who pick their keys at random.
        var isServed = await RequireWritesAsync("hung disks", TimeSpan.FromSeconds(20));
        machine.HealDisks();
        return isServed;
    }

    private async Task<bool> CloneAsync()
    {
        var original = run.Random.Pick(run.Members);
        var (process, clone) = (original.Running, original.Copy("clone"));
        clone.IsForked = true;
        await RequireWritesAsync("liveness", patience);
        clone.Start();
        return await run.RequireAsync(
            "clones", "the clone does not end alone", patience, () => clone.Running is null && original.Running == process);
    }

    private async Task<bool> OldVolumeAsync()
    {
        var follower = Shuffled().Find(machine => machine != Leader && !machine.NeverMember)!;
        var copy = follower.Copy("copy");
        await RequireWritesAsync("liveness", patience);
        follower.Running!.Process.Crash();
        follower.TakeDisksOf(copy);
        follower.Start();
        return true;
    }

    /// <summary>All volumes are copied, and the cluster goes on. Later all but one node go back to their copies, and go
    /// on from there, in terms with the same numbers. Then that one restarts, or wakes up.</summary>
    private async Task<bool> ForkAsync()
    {
        var (faults, others) = (new NodeFaults(run), Shuffled());
        var kept = others.First(run.Members.Contains);
        others.Remove(kept);
        var restart = faults.PowerCut();
        var (copies, forget) = (others.ConvertAll(machine => machine.Copy("copy")), run.Writes.Mark());
        restart();
        await RequireWritesAsync("liveness", patience);
        await run.RequireAsync("liveness", $"{kept.Name} is not ready", patience, () => kept.Running!.Loop.Ready.IsCompleted);
        await run.World.Delay(run.Random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(5)));
        var sleeper = run.Random.Chance(0.3) ? kept.Running : null;
        sleeper?.Process.Pause();
        Machines.Where(machine => machine.Running != sleeper).ToList().ForEach(machine => machine.Running!.Process.Crash());
        // Until the paused node's session is over by its own clock.
        await run.World.Delay(TimeSpan.FromSeconds(5));
        forget();
        run.ForgetLog();
        kept.IsForked = true;
        foreach (var (machine, copy) in others.Zip(copies))
            machine.TakeDisksOf(copy);
        others.ForEach(machine => machine.Start());
        if (!await RequireWritesAsync("liveness", patience))
            return false;
        sleeper?.MayExit = true;
        sleeper?.Process.Resume();
        kept.Start();
        return await run.RequireAsync("forks", $"{kept.Name} does not drop its history", patience, () => !kept.IsForked);
    }

    private Task<bool> RequireWritesAsync(string checker, TimeSpan within)
    {
        var begun = run.Writes.Begun;
        return run.RequireAsync(checker, "a key cannot be written", within, () => run.Writes.AllWrittenSince(begun));
    }

    private List<NodeMachine> Shuffled()
    {
        List<NodeMachine> all = [.. Machines];
        run.Random.Shuffle(all);
        return all;
    }
}
