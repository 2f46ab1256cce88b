namespace Divvy.StorageFormats.Shapes;

/// <summary>The shapes of one version, by their identifiers and names.</summary>
internal sealed record ShapeIndex(
    IReadOnlyDictionary<string, Place> Places, IReadOnlyDictionary<string, TypeShape> Types)
{
    /// <inheritdoc cref="ShapeVersion.HasRules"/>
    public bool HasRules { get; init; } = true;

    public TypeShape this[string type] => Types[type];

    public static ShapeIndex Of(ShapeSet set) =>
        new(set.Places.ToDictionary(place => place.Id), set.Types_.ToDictionary(type => type.Name));

    /// <summary>The type as which values of a type are stored.</summary>
    public TypeShape Written(string name) => Types[name].WrittenAs is not "" and var former ? this[former] : this[name];

    /// <summary>Whether a member's default can depend on the order of an enum.</summary>
    public bool HasEnum(MemberShape member) => this[member.Type].Kind is TypeKind.Enum or TypeKind.Names;

    /// <summary>The source types of a type's migrations, and then those of their migrations.</summary>
    public List<TypeShape> FormersOf(TypeShape type) =>
        [.. Follow([type.Name], shape => shape.Formers).Skip(1)];

    /// <summary>Some types and all that they refer to, at any depth.</summary>
    public IEnumerable<TypeShape> Reach(IEnumerable<string> names) => Follow(names, shape => shape.Parts);

    private IEnumerable<TypeShape> Follow(IEnumerable<string> names, Func<TypeShape, IEnumerable<string>> next)
    {
        HashSet<string> seen = [""];
        var open = new Queue<string>(names.Where(seen.Add));
        while (open.TryDequeue(out var name))
        {
            yield return this[name];
            foreach (var part in next(this[name]).Where(seen.Add))
                open.Enqueue(part);
        }
    }
}
