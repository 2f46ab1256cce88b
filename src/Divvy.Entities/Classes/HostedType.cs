using Divvy.Client.Shapes;

namespace Divvy.Entities;

/// <summary>A class of entities that a namespace hosts.</summary>
/// <param name="Type">Its description.</param>
/// <param name="Class">The class.</param>
/// <param name="Create">Creates an object.</param>
/// <param name="IsPerTurn">Its constructor takes a service that is not a singleton, so each turn needs an object of its
/// own.</param>
internal sealed record HostedType(EntityType Type, Type Class, Func<IServiceProvider, Entity> Create, bool IsPerTurn)
{
    /// <summary>A new state. One that differs from it, for example by a random identifier, is stored even if its turn
    /// changes nothing.</summary>
    public NewState? Initial { get; set; }

    /// <summary>The bytes of a new state, which hold only for the serializer that has written them.</summary>
    internal sealed record NewState(ShapeCodec Codec, byte[]? Bytes)
    {
        /// <summary>New states differ, so one that equals <see cref="Bytes"/> does so by chance.</summary>
        public bool Varies { get; set; }
    }
}
