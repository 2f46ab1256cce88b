namespace Divvy.Entities;

/// <summary>A class of entities that a namespace hosts.</summary>
/// <param name="Type">Its description.</param>
/// <param name="Class">The class.</param>
/// <param name="Create">Creates an object.</param>
/// <param name="HasServices">Its constructor has parameters, so each object needs a scope.</param>
internal sealed record HostedType(EntityType Type, Type Class, Func<IServiceProvider, Entity> Create, bool HasServices)
{
    /// <summary>The state of the first new object. A new object with another state, such as a random identifier, is
    /// stored even if its turn changes nothing.</summary>
    public byte[]? Initial { get; set; }
}
