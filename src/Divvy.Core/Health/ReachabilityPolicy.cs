using System.Collections.Immutable;
using Divvy.Core.Identity;

namespace Divvy.Core.Health;

/// <summary>Decides from the callers' probes which instances are unreachable, and which of those lose their
/// shards.</summary>
/// <remarks>
/// A session shows that an instance reaches the servers, not that callers reach the instance. A failed probe does not
/// show whose side is broken either, so three rules protect healthy owners. A caller that reaches no instance at all
/// has no vote. The callers that fail must outnumber those that succeed. And if that would evict more than half of the
/// instances that take shards, none is evicted: the network is at fault, and the rest could not carry the load.
///
/// An evicted instance is drained by planned moves, so no ownership rule depends on this policy.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ReachabilityPolicy
{
    /// <param name="callers">The outcomes of each caller. A caller that is an instance leaves itself out.</param>
    /// <param name="takers">The instances that take shards if they are reachable.</param>
    public static ImmutableSortedDictionary<SessionRef, UnreachableInstance> Decide(
        IEnumerable<IReadOnlyDictionary<SessionRef, ProbeOutcome>> callers, IReadOnlySet<SessionRef> takers)
    {
        ArgumentNullException.ThrowIfNull(takers);
        var tallies = (
            from caller in callers
            let hasVote = caller.Values.Contains(ProbeOutcome.Reached)
            from probe in caller
            group (Outcome: probe.Value, HasVote: hasVote) by probe.Key into probes
            let failed = probes.Count(one => one.Outcome == ProbeOutcome.Unreachable)
            let reached = probes.Count(one => one.Outcome == ProbeOutcome.Reached)
            let isOutvoted = probes.Count(one => one is { Outcome: ProbeOutcome.Unreachable, HasVote: true }) > reached
            where isOutvoted || (failed > 0 && reached == 0)
            select (Session: probes.Key, Failed: failed, Reached: reached, IsOutvoted: isOutvoted)).ToList();
        var lost = tallies.Count(tally => tally.IsOutvoted && takers.Contains(tally.Session));
        var mayEvict = takers.Count > 0 && 2 * lost <= takers.Count;
        return tallies.ToImmutableSortedDictionary(
            tally => tally.Session,
            tally => new UnreachableInstance(tally.Failed, tally.Reached, tally.IsOutvoted && mayEvict));
    }
}
