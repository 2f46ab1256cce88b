namespace Divvy.Entities;

/// <summary>Declares that a controller's action makes one call, to the entity whose key is a route value, as
/// <c>WithIdempotencyKeyAt</c> does for an endpoint. It needs <c>MapControllers().WithIdempotencyKey()</c>.</summary>
/// <typeparam name="TEntity">The entity's class or contract.</typeparam>
/// <param name="routeValue">The name of the route value.</param>
[AttributeUsage(AttributeTargets.Method)]
public sealed class IdempotencyKeyAtAttribute<TEntity>(string routeValue) : Attribute, IEntityRouteMetadata
    where TEntity : class, IEntityContract
{
    public string RouteValue => routeValue;

    EntityRoute IEntityRouteMetadata.Route => new(EntityType.Of<TEntity>(), routeValue);
}
