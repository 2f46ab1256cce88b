namespace Divvy.StorageFormats.Shapes;

/// <summary>A writer's type and the type that reads its values, in a <see cref="ShapeComparison"/>.</summary>
internal sealed class TypePair(TypeShape written, TypeShape read)
{
    public TypeShape Written => written;

    public TypeShape Read => read;

    /// <summary>The reader passes such values through a migration, which drops unknown members.</summary>
    public bool IsConverted { get; set; }

    /// <summary>The reader has such values in a set that merges equal ones, and cannot compare unknown members.
    /// </summary>
    public bool IsMerged { get; set; }

    /// <summary>Those of the types themselves, and of the scalars and collections in their members.</summary>
    public List<Difference> Differences { get; } = [];

    /// <summary>The elements of the reader's tuples that the writer lacks, or has under another name. Neither keeps it
    /// from reading the writer's values.</summary>
    public List<(string Subject, string Name, string? Written)> OtherElements { get; } = [];

    /// <summary>The classes, structs and enums in their members.</summary>
    public List<TypePair> Parts { get; } = [];

    /// <summary>The differences at any depth.</summary>
    public List<Difference> Collect() => [.. Reach().SelectMany(pair => pair.Differences)];

    public bool Reaches(TypePair part) => Reach().Contains(part);

    /// <summary>The reader's innermost class or struct that has two differences; null: there is none.</summary>
    public TypeShape? FindContainer(Difference one, Difference other) => Reach()
        .Where(pair => pair.Read.Kind == TypeKind.Object)
        .LastOrDefault(pair => pair.Collect() is var all && all.Contains(one) && all.Contains(other))?.Read;

    /// <summary>This pair, and those inside it at any depth.</summary>
    public List<TypePair> Reach()
    {
        List<TypePair> all = [this];
        HashSet<TypePair> seen = [this];
        for (var index = 0; index < all.Count; index++)
            all.AddRange(all[index].Parts.Where(seen.Add));
        return all;
    }
}
