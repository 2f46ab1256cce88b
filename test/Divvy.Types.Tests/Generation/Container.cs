namespace Divvy.Types.Tests.Generation;

/// <summary>What holds the leaves of a member. In its source, T is the leaf's type, and A and B are two values.</summary>
/// <param name="Type">Its type.</param>
/// <param name="IsStruct">Whether it is a value type; null: as the leaf.</param>
/// <param name="Values">Expressions of its values.</param>
internal sealed record Container(string Type, bool? IsStruct, params string[] Values)
{
    public static Container None { get; } = new("«T»", null, "«A»");

    public static Container Nullable { get; } = new("«T»?", true, "«A»", "«B»", "null");

    public static Container List { get; } = Collection("List<«T»>");

    public static Container Map { get; } = Dictionary("");

    public static Container CaselessMap { get; } = Dictionary("StringComparer.OrdinalIgnoreCase");

    public static IReadOnlyList<Container> All { get; } =
    [
        None, None, None, None, None, Nullable, List, List, Map, CaselessMap,
        Collection("«T»[]"),
        Collection("IReadOnlyList<«T»>"),
        new("HashSet<«T»>", false, "[«A»]", "[«B»]", "[]", "null"),
        new("ImmutableArray<«T»>", true, "[«A», «B»]", "[]", "default"),
        new("Stack<«T»>", false, "new Stack<«T»>(new «T»[] { «A», «B» })", "new Stack<«T»>()"),
        new("Queue<«T»>", false, "new Queue<«T»>(new «T»[] { «A», «B» })", "null"),
        new("(«T», int)", true, "(«A», 1)", "(«B», 0)"),
        new("FSharpOption<«T»>", false, "FSharpOption<«T»>.Some(«A»)", "null"),
        new("FSharpList<«T»>", false, "ListModule.OfSeq(new «T»[] { «A», «B» })", "FSharpList<«T»>.Empty"),
    ];

    /// <summary>What a member must start with, so that it has its comparer.</summary>
    public string? Initial { get; init; }

    public bool IsCollection => Values[0].StartsWith('[') && IsStruct == false && !Type.EndsWith("[]", StringComparison.Ordinal)
        && !Type.StartsWith('I');

    public bool Fits(Leaf leaf) => this != Nullable || leaf.IsStruct;

    private static Container Collection(string type) => new(type, false, "[«A», «B», «A»]", "[«B»]", "[]", "null");

    private static Container Dictionary(string comparer)
    {
        var create = $"new Dictionary<string, «T»>({comparer})";
        string[] values = [$"{create} {{ [\"Ann\"] = «A», [\"bob\"] = «B» }}", $"{create} {{ [\"Ann\"] = «A», [\"ann\"] = «B» }}", create];
        return new("Dictionary<string, «T»>", false, values) { Initial = comparer is "" ? null : create };
    }
}
