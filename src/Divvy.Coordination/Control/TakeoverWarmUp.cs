using System.Collections.Immutable;
using Divvy.Coordination.Mirror;
using Divvy.Core.Assignment;
using Divvy.Core.Health;
using Divvy.Core.Identity;
using Divvy.Core.Keys;

namespace Divvy.Coordination.Control;

/// <summary>Plans the loss of an instance once, and discards the plan. A server becomes the controller when another
/// one fails, often together with owners. Their shards would otherwise wait while the planner is compiled.</summary>
internal static class TakeoverWarmUp
{
    internal const int MaxShards = 64;

    /// <summary>Waits for a namespace at rest, so that it does not delay a start. Runs until it is cancelled.</summary>
    public static async Task RunAsync(StoreMirror mirror, CancellationToken cancellationToken)
    {
        await RehearseOnceAsync(mirror, cancellationToken).ConfigureAwait(false);
        await Task.Delay(Timeout.Infinite, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Decides on a few of the shards as if the owner of the first were gone.</summary>
    public static RoundDecision Rehearse(NamespaceSnapshot space, Revision revision)
    {
        var shards = space.Shards.Take(MaxShards).ToImmutableSortedDictionary();
        var sample = NamespaceSnapshot.Empty(space.Name) with
        {
            // Any other layout would have the remaining shards created.
            Config = space.Config! with { Layout = NamespaceLayout.Listed },
            Shards = shards,
            Loads = space.Loads,
            Instances = shards.Values.First().Record.Owner is { } lost
                ? space.Instances.Remove(lost.Instance)
                : space.Instances,
        };
        return ControllerRound.Decide(sample, revision, new(new MoveDeadlinesOptions()), FleetHealth.AllWell, nowMs: 0);
    }

    private static async Task RehearseOnceAsync(StoreMirror mirror, CancellationToken cancellationToken)
    {
        var state = await mirror.WaitUntilAsync(now => Find(now) is not null, cancellationToken).ConfigureAwait(false);
        await Task.Run(() => Rehearse(Find(state)!, state.Revision), cancellationToken).ConfigureAwait(false);
    }

    private static NamespaceSnapshot? Find(StoreSnapshot state) => state.Names.Select(state.Get).FirstOrDefault(
        space => space is { Config.Deleting: false, Candidates.Count: > 1, Instances.Count: > 1 }
            && space is { Shards.Count: > 0, Unsettled.Count: 0 });
}
