using Divvy.Core.Identity;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Routing;

/// <summary>Which instances one router probes, and what it reports about them. Reads no clock; not
/// thread-safe.</summary>
internal sealed class ProbeTracker
{
    /// <summary>Failures in a row that make a vote. Only those count that happen while the servers have every router
    /// probe the instance, so the other votes arrive first.</summary>
    public const int FailuresToVote = 4;

    /// <summary>Successes in a row that withdraw it, so that a flapping port does not move shards back and
    /// forth.</summary>
    public const int SuccessesToRecover = 3;

    /// <summary>How long a request without a response keeps the router interested in an instance.</summary>
    public const long InterestMs = 30_000;

    private readonly SortedDictionary<SessionId, Target> targets = [];

    /// <summary>A request to the instance has had no response.</summary>
    public void Suspect(SessionId session, string address, long nowMs) =>
        TargetOf(session, address).NeededUntilMs = nowMs + InterestMs;

    /// <summary>The instances to probe in this round: those that the servers list, and the router's own
    /// suspects.</summary>
    public List<(SessionId Session, string Address)> Plan(IEnumerable<Peer> listed, long nowMs)
    {
        foreach (var target in targets.Values)
            target.IsListed = false;
        foreach (var peer in listed)
            TargetOf(new SessionId(peer.Session), peer.Address).IsListed = true;
        foreach (var (session, target) in targets.Where(entry => !entry.Value.IsListed).ToList())
        {
            (target.Result, target.Failures) = (ProbeResult.Suspected, 0);
            if (nowMs >= target.NeededUntilMs)
                targets.Remove(session);
        }
        return [.. targets.Select(entry => (entry.Key, entry.Value.Address))];
    }

    public void Record(SessionId session, bool isReached)
    {
        var target = targets[session];
        (target.Successes, target.Failures) = isReached ? (target.Successes + 1, 0)
            : (0, target.IsListed ? target.Failures + 1 : 0);
        var votes = target.Result == ProbeResult.Unreachable
            ? target.Successes < SuccessesToRecover
            : target.Failures >= FailuresToVote;
        target.Result = votes ? ProbeResult.Unreachable : isReached ? ProbeResult.Reached : ProbeResult.Suspected;
        if (target.Result == ProbeResult.Reached)
            target.NeededUntilMs = long.MinValue;
    }

    /// <summary>A router that reaches nobody reports only the instances that it has requests for. Otherwise one that
    /// only looks up owners from another network would keep every router probing for ever.</summary>
    public Dictionary<long, ProbeResult> Report(long nowMs)
    {
        var reachesAny = targets.Values.Any(target => target.Result == ProbeResult.Reached);
        return targets
            .Where(entry => nowMs < entry.Value.NeededUntilMs || (entry.Value.IsListed && reachesAny))
            .ToDictionary(entry => entry.Key.Value, entry => entry.Value.Result);
    }

    private Target TargetOf(SessionId session, string address) =>
        targets.TryGetValue(session, out var known) ? known : targets[session] = new Target(address);

    private sealed class Target(string address)
    {
        public string Address => address;

        public bool IsListed { get; set; }

        public long NeededUntilMs { get; set; } = long.MinValue;

        public int Failures { get; set; }

        public int Successes { get; set; }

        public ProbeResult Result { get; set; }
    }
}
