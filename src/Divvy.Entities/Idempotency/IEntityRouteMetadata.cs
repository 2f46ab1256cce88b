namespace Divvy.Entities;

/// <summary>An <see cref="IdempotencyKeyAtAttribute{TEntity}"/> of any class.</summary>
internal interface IEntityRouteMetadata
{
    EntityRoute Route { get; }
}
