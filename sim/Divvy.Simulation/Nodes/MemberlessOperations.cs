using Divvy.Node.Clustering;

namespace Divvy.Simulation.Nodes;

/// <summary>What happens to the members of a healthy cluster that also has memberless nodes, and what those must do
/// then. See <see cref="NodeOperations"/>.</summary>
internal sealed class MemberlessOperations(NodeRun run)
{
    private static readonly TimeSpan patience = TimeSpan.FromSeconds(30);

    private List<NodeProcess> Memberless => [.. run.Running.Where(node => node.Loop.Server is null)];

    public List<(string Name, Func<Task<bool>> Run)> Possible()
    {
        List<(string, Func<Task<bool>>)> possible = [];
        if (Memberless.Count > 0 && run.Members.Count >= 3)
            possible.Add(("silent members", SilenceMemberAsync));
        if (run.Eligible.Count > run.MaxMembers)
            possible.AddRange([("lost members", LoseMembersAsync), ("stops of all members", StopAllMembersAsync)]);
        return possible;
    }

    /// <summary>The member that a memberless node uses crashes, hangs, or is cut off from the other members only.
    /// </summary>
    private async Task<bool> SilenceMemberAsync()
    {
        var (memberless, members) = (Memberless, run.Members);
        var via = run.Random.Pick(memberless).Loop.Answer(null).Card.Via;
        if (members.Find(machine => via == $"{machine.Name}:7400") is not { Running: { } member } machine)
            return true;
        var names = members.ConvertAll(one => one.Name);
        Action heal = machine.Start;
        switch (run.Random.Below(3))
        {
            case 0:
                member.Process.Crash();
                break;
            case 1:
                member.Process.Pause();
                heal = member.Process.Resume;
                break;
            default:
                heal = run.Network.Cut(
                    (from, to) => (from == member.Name && names.Contains(to)) || (to == member.Name && names.Contains(from))).Dispose;
                break;
        }

        for (var end = run.World.Now + TimeSpan.FromSeconds(8); run.World.Now < end;)
        {
            await run.World.Delay(TimeSpan.FromMilliseconds(20));
            if (memberless.Find(node => !node.HasSession) is not { } node)
                continue;
            run.Report.Violated("sessions are kept", $"{node.Name} has lost its session when {member.Name} was silent");
            return false;
        }

        heal();
        return true;
    }

    /// <summary>As many members as the cluster tolerates never return: two voters, and some learners.</summary>
    private Task<bool> LoseMembersAsync()
    {
        var members = run.Members;
        var voters = members[0].Running!.Loop.Server!.Members.Where(one => one.IsVoter).Select(one => one.Name).ToList();
        run.Random.Shuffle(voters);
        var kept = voters[..((Autopilot.MaxVoters / 2) + 1)];
        foreach (var machine in members.Where(one => !kept.Contains(one.Name) && (voters.Contains(one.Name) || run.Random.Chance(0.5))))
        {
            machine.Running!.Process.Crash();
            run.Machines.Remove(machine);
        }

        return Task.FromResult(true);
    }

    /// <summary>A scale-down that happens to hit every member. The data must reach the nodes that keep running.
    /// </summary>
    private async Task<bool> StopAllMembersAsync()
    {
        var members = run.Members;
        await Task.WhenAll(members.Select(machine => machine.Running!.StopAsync(leaves: false)));
        // Listed nodes keep the votes that no other node can take.
        if (run.KeepsVotes && run.Eligible.Count - members.Count <= Autopilot.MaxVoters / 2)
            return true;
        var begun = run.Writes.Begun;
        return await run.RequireAsync(
            "graceful stops", "a key cannot be written", patience, () => run.Writes.AllWrittenSince(begun));
    }
}
