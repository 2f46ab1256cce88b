namespace Divvy.StorageFormats.Shapes;

/// <summary>One way in which the type that reads a value differs from the type that has written it.</summary>
/// <param name="Kind">What differs.</param>
/// <param name="Subject">The type, member or parameter, as messages name it.</param>
/// <param name="Written">The writer's type.</param>
/// <param name="Read">The reader's type.</param>
/// <param name="Member">The member, parameter or derived type that only one of them has; otherwise empty.</param>
internal sealed record Difference(
    DifferenceKind Kind, string Subject, TypeShape Written, TypeShape Read, string Member = "")
{
    /// <summary>The reader's class or struct that has the difference; null: it is outside of any.</summary>
    public TypeShape? Owner { get; init; }

    /// <summary>What the writer and the reader have, if the two types do not show it.</summary>
    public (string Written, string Read) Details { get; init; } = ("", "");

    /// <summary>It is in the keys of a dictionary, which no migration converts.</summary>
    public bool IsOfKey { get; init; }

    /// <summary>It is in the kind of a collection or in its keys, which no migration converts.</summary>
    public bool IsOfFormat { get; init; }

    /// <summary>Version 0.4.0 could not see it, and may have admitted it.</summary>
    public bool IsOfReleasedWriter { get; init; }

    /// <summary>Whether the reader can read those values that a writer with its own types could have written.</summary>
    public bool IsOfRange => Kind is DifferenceKind.Narrower or DifferenceKind.LostDerived or DifferenceKind.LostName;

    /// <summary>The member as <see cref="ShapeVersion.MigratedMembers"/> of the writer's version lists it.</summary>
    public string WrittenMember => $"{Written.Name}.{Member}";

    /// <summary>The member as <see cref="ShapeVersion.MigratedMembers"/> of the reader's version lists it.</summary>
    public string ReadMember => $"{Read.Name}.{Member}";
}
