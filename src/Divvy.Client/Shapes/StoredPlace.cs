using Divvy.StorageFormats.Shapes;

namespace Divvy.Client.Shapes;

/// <summary>A <see cref="Place"/> as this build declares it, with .NET types.</summary>
/// <param name="Kind">What is stored there.</param>
/// <param name="Owner">The stored name of the class, the exception or the type of a value.</param>
/// <param name="Name">The method or the collection; otherwise empty.</param>
internal sealed record StoredPlace(PlaceKind Kind, string Owner, string Name = "")
{
    public string Id => Place.IdOf(Kind, Owner, Name);

    /// <summary>Null: the place has parameters, or there is no state or result.</summary>
    public Type? Type { get; init; }

    /// <summary>The parameters of a method or the members of an exception, which are serialized one by one.</summary>
    public IReadOnlyList<StoredMember>? Members { get; init; }

    /// <inheritdoc cref="Place.IsTransient"/>
    public bool IsTransient { get; init; }

    /// <inheritdoc cref="MemberShape.TupleNames"/>
    public string TupleNames { get; init; } = "";

    /// <inheritdoc cref="Place.Format"/>
    public string Format { get; init; } = "";

    /// <inheritdoc cref="Place.LongKeys"/>
    public uint LongKeys { get; init; }

    /// <inheritdoc cref="Place.EmptiesMember"/>
    public bool EmptiesMember { get; init; }
}
