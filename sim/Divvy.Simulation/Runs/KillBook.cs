using Divvy.Rpc.Sharding;
using Divvy.Simulation.World;

namespace Divvy.Simulation.Runs;

/// <summary>Remembers the work that each kill has interrupted, to judge the quarantine of innocent work (E27).</summary>
/// <remarks>Deadly work must be found by its third crash. Three kills that leave exactly the same evidence cannot be told
/// from that, and they are the only excuse.</remarks>
internal sealed class KillBook
{
    /// <summary>The last two lists of each process. Either can be the stored one, because the last may be on its way.</summary>
    private readonly Dictionary<SimProcess, RunList[]> sent = [];

    /// <summary>The lists that each process had when any was killed. That can stop the store, which then keeps them.</summary>
    private readonly Dictionary<SimProcess, RunList[]> atKills = [];

    /// <summary>The evidence by the time of its kill. Processes that die together count as one kill.</summary>
    private readonly SortedDictionary<TimeSpan, RunList[]> kills = [];

    /// <summary>The keys whose stored work an accepted quarantine has parked.</summary>
    public HashSet<string> KeysWithParkedWork { get; } = [];

    /// <summary>When a process that was taken for dead last ended the quarantine of each piece of work.</summary>
    public Dictionary<string, TimeSpan> DisprovedAt { get; } = [];

    public void Watch(SimProcess process) => process.Crashed += () => NoteEnd(process, process.World.Now);

    public void NoteSent(SimProcess process, RunList list) =>
        sent[process] = [.. sent.GetValueOrDefault(process, []).Where(other => !ReferenceEquals(other, list)).TakeLast(1), list];

    public void NoteEnd(SimProcess process, TimeSpan now)
    {
        if (!process.HasExited)
        {
            foreach (var (sender, lists) in sent)
                atKills[sender] = [.. atKills.GetValueOrDefault(sender, []), .. lists];
        }

        sent.Remove(process);
        if (atKills.Remove(process, out var evidence) && !process.HasExited)
            kills[now] = [.. kills.GetValueOrDefault(now, []), .. evidence];
    }

    /// <summary>Accepts a quarantine if, after a first kill, one has found the work running and the next has found it
    /// executing alone.</summary>
    /// <param name="message">The log entry that names the quarantined work.</param>
    public bool TryExcuse(string message)
    {
        var hitTwice =
            from pair in kills.Values.Skip(1).Zip(kills.Values.Skip(2))
            from work in pair.Second.Select(FindSoleSuspect).OfType<WorkName>()
            where pair.First.Any(list => IsRunning(work, list))
            select work;
        if (hitTwice.FirstOrDefault(work => message.Contains(work.Text, StringComparison.Ordinal)) is not { } named)
            return false;
        if (named.CanBeParked)
            KeysWithParkedWork.Add(named.Key);
        return true;
    }

    /// <summary>Activations follow every kill, so they are never excused.</summary>
    private static WorkName? FindSoleSuspect(RunList list) =>
        list.Trials.Where(trial => trial.IsExecuting).ToList() is [{ Work.Kind: not RunKind.Activation } sole] ? sole.Work : null;

    private static bool IsRunning(WorkName work, RunList list) => list.Running.Any(id => id.Group == work.Id.Group && !id.IsInBatch);
}
