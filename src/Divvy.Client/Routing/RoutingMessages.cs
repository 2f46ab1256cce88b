using Divvy.Core.Identity;
using Divvy.Core.Keys;
using Divvy.Core.Routing;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Routing;

/// <summary>The wire's words to the core's.</summary>
internal static class RoutingMessages
{
    public static RoutingChange ToChange(RoutingUpdate update) => new(
        new Revision(update.Revision),
        update.Snapshot,
        [.. update.Routes.Select(ToEntry)],
        [.. update.Removed.Select(shard => new ShardId(shard))])
    {
        IsListed = update.Layout == ShardingLayout.Listed,
    };

    /// <summary>The addresses of those that shards were taken from. A newer generation alone does not say so: after a
    /// planned move the former owner still brings back the answers to what it sent on.</summary>
    public static IEnumerable<string> LostOwners(RoutingUpdate update, RoutingTable before) =>
        (from route in update.Routes
         where route.TakenOver
         let former = before.Find(new ShardId(route.Shard))
         where former is { Address: not null } && former.Revision.Value < route.Revision
         select former.Address).Distinct();

    private static RouteEntry ToEntry(Route route)
    {
        var entry = OwnerOf(route);
        return route.Replicas.Count == 0 ? entry : entry with
        {
            Replicas =
            [
                .. from replica in route.Replicas
                    where replica.Address.Length > 0
                    select entry with
                    {
                        Owner = new SessionRef(new InstanceId(replica.Instance), new SessionId(replica.Session)),
                        Address = replica.Address,
                        IsActivating = false,
                        IsReplica = true,
                    },
            ],
        };
    }

    private static RouteEntry OwnerOf(Route route) => new(
        new ShardId(route.Shard),
        new HashRange(route.RangeStart, route.RangeEnd),
        new Generation(route.Generation),
        new Revision(route.Revision),
        route.Owner is { } owner ? new SessionRef(new InstanceId(owner.Instance), new SessionId(owner.Session)) : null,
        route.Owner is { Address.Length: > 0 } known ? known.Address : null)
    {
        IsActivating = route.Activating,
    };
}
