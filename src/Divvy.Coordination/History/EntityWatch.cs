using Divvy.Coordination.Mirror;
using Divvy.Coordination.Monitoring;
using Divvy.Rpc.Sharding;

namespace Divvy.Coordination.History;

/// <summary>Marks the history when a problem of entities begins. Every server does so itself. Not thread-safe.
/// </summary>
internal sealed class EntityWatch(ClusterHistory history)
{
    /// <summary>A problem that returns sooner, as after a restart, is the same one.</summary>
    private const long ForgetAfterMs = 300_000;

    private readonly Dictionary<(string Space, string Id), long> lastSeenMs = [];

    public void Look(StoreSnapshot snapshot)
    {
        var nowMs = history.NowMs;
        var now = DateTimeOffset.FromUnixTimeMilliseconds(nowMs);
        foreach (var (key, _) in lastSeenMs.Where(one => nowMs - one.Value > ForgetAfterMs).ToList())
            lastSeenMs.Remove(key);
        foreach (var space in snapshot.Names)
        {
            foreach (var problem in EntityCheck.Find(space, history.Monitor(snapshot.Get(space)).ReadEntities(), now))
            {
                var id = $"{problem.Id}/{ClusterHistory.IdOf(nowMs / ForgetAfterMs)}";
                if (!lastSeenMs.ContainsKey((space, problem.Id)))
                    history.Mark(space, MarkKind.EntityProblem, id, problem.Id, problem.Text);
                lastSeenMs[(space, problem.Id)] = nowMs;
            }
        }
    }
}
