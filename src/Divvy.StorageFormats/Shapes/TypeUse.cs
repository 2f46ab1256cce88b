namespace Divvy.StorageFormats.Shapes;

/// <summary>A position at which a <see cref="ShapeComparison"/> has paired two types.</summary>
/// <param name="Position">Where the reader has its type.</param>
/// <param name="Written">The type as which the writer stores the value.</param>
/// <param name="Read">The reader's type. Neither of the two is a nullable struct.</param>
/// <param name="Source">What reads the value: the reader's type, or the source type of a migration.</param>
/// <param name="IsNeverNull">The writer's own type cannot hold null there.</param>
internal sealed record TypeUse(Position Position, TypeShape Written, TypeShape Read, TypeShape Source, bool IsNeverNull)
{
    /// <summary>Has the differences between the written type and the source.</summary>
    public TypePair Pair { get; } = new(Written, Source);

    /// <summary>Whether the source would lose or misread a part of every such value.</summary>
    public bool IsMisread => Pair.Collect() is var all
        && (all.Exists(one => one.Kind is DifferenceKind.OtherType or DifferenceKind.OtherForm)
            || (all.Exists(one => one.Kind is DifferenceKind.LostMember)
                && all.Exists(one => one.Kind is DifferenceKind.GainedMember)));
}
