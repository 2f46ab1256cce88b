using Divvy.Core.Health;
using Divvy.Core.Identity;

namespace Divvy.Core.Planning;

/// <summary>Says why, in words that stand in the record, in events and in <c>divvy plan</c>.</summary>
internal sealed class PlanReasons(ClusterModel model, PlacementDraft draft, int[] before)
{
    private readonly Dictionary<(SessionRef Gone, bool Warm), string> takeovers = [];

    public string Placed(int s)
    {
        if (model.Shards[s].Owner is not { } gone)
        {
            return model.Pin[s] >= 0 ? $"first owner: pinned to {model.NameOf(model.Pin[s])}" : "first owner";
        }
        var key = (gone, draft.IsRescue[s]);
        if (!takeovers.TryGetValue(key, out var reason))
        {
            reason = key.Item2 ? $"{gone.Instance} is gone: a warm instance takes over" : $"{gone.Instance} is gone";
            takeovers.Add(key, reason);
        }
        return reason;
    }

    public string Cancelled(int s)
    {
        var next = model.Next[s];
        if (next < 0) return $"next owner {model.Shards[s].Next?.Instance.Value ?? "(none)"} is gone";
        return model.Instances[next].Status == InstanceStatus.Draining
            ? $"next owner {model.NameOf(next)} drains"
            : $"pinned to {model.NameOf(model.Pin[s])}";
    }

    public string Relocated(int s) => $"{model.NameOf(model.Owner[s])} cannot serve it";

    public string Moved(int s)
    {
        var (from, to) = (model.Owner[s], draft.Destination[s]);
        if (to == model.Pin[s])
        {
            return model.Shards[s].IsJoining
                ? "cold, to be merged with its neighbour"
                : $"pinned to {model.NameOf(to)}";
        }
        if (model.Instances[from].Status == InstanceStatus.Draining) return $"drain of {model.NameOf(from)}";
        if (draft.LoadBefore is { } loads) return Relieved(s, from, to, loads);
        return model.Policy.Strategy switch
        {
            PlacementStrategy.Rendezvous => $"rendezvous: {model.NameOf(to)} ranks highest",
            PlacementStrategy.ConsistentHashBounded => $"consistent hash: {model.NameOf(to)} is next with room",
            _ => before[to] == 0
                ? $"{model.NameOf(to)} joined: balance {before[from]} > {draft.Held[from]}"
                : $"balance of {model.NameOf(from)}: {before[from]} > {draft.Held[from]}",
        };
    }

    private string Relieved(int s, int from, int to, double[] loads)
    {
        var shard = model.Shards[s];
        var carries = loads[to] < loads[from] / 2 && loads[from] <= 1 + (2 * model.Policy.LoadTolerance)
            ? $"{model.NameOf(to)} carries {Number(loads[to])}"
            : $"{model.NameOf(from)} carries {Number(loads[from])}";
        return $"{carries} x the mean: shard {shard.Shard} ({Describe(shard.Demand)}) moves to"
            + $" {model.NameOf(to)}";
    }

    private static string Number(double value) =>
        value.ToString(value < 10 ? "0.0" : "0", System.Globalization.CultureInfo.InvariantCulture);

    public string Stuck(int s)
    {
        var owner = model.Owner[s];
        return owner < 0
            ? "no instance takes shards: start one, or uncordon one"
            : model.Instances[owner].Gives == HealthState.Suspended
                ? $"{model.NameOf(owner)} drains and cannot release it: it stays there until the next retry"
            : model.Shards[s].Rests
                ? $"{model.NameOf(owner)} drains, and the next owner failed to take it: it stays there for a while"
            : model.IsFrozen ? $"every instance fails: it stays at {model.NameOf(owner)}, which drains"
            : $"no instance takes shards: it stays at {model.NameOf(owner)}, which drains";
    }

    private static string Describe(ShardDemand demand) => $"{Number(demand.Requests)} req/s"
        + (demand.StoredMiB > 0 ? $", {Number(demand.StoredMiB)} MiB" : "")
        + (demand.Reported > 0 ? $", reported load {Number(demand.Reported)}" : "");
}
