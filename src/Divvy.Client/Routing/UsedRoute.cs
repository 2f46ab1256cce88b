using Divvy.Core.Routing;

namespace Divvy.Client.Routing;

/// <summary>The route that a request has taken, from which a relay learns that its owner is gone.</summary>
/// <param name="Router">The router that chose it.</param>
/// <param name="Route">The route, which has an address.</param>
internal readonly record struct UsedRoute(ShardRouter Router, RouteEntry Route)
{
    /// <summary>Is cancelled the next time that any shard is taken from the route's instance without a handoff.
    /// </summary>
    public CancellationToken NextTakeover => Router.LanesTo(Route.Address!).Requests.Abandoned;

    public bool HasAnotherOwner => Router.Find(Route.Shard)?.Owner != Route.Owner;
}
