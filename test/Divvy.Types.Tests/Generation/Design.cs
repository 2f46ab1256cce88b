using System.Collections.Immutable;

namespace Divvy.Types.Tests.Generation;

/// <summary>One version of a generated state, with its serializer and declarations.</summary>
internal sealed record Design(ImmutableList<Member> Members)
{
    public static IReadOnlyList<string> AllOptions { get; } =
    [
        "DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault",
        "DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull",
        "DictionaryKeyPolicy = JsonNamingPolicy.CamelCase",
        "PreferredObjectCreationHandling = JsonObjectCreationHandling.Populate",
        "PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower",
        "PropertyNameCaseInsensitive = false",
        "UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow",
        "NumberHandling = JsonNumberHandling.Strict",
        "NumberHandling = JsonNumberHandling.WriteAsString",
        "NumberHandling = JsonNumberHandling.WriteAsString | JsonNumberHandling.AllowReadingFromString",
        "IgnoreReadOnlyProperties = true",
        "IncludeFields = true",
        "Converters = { new JsonStringEnumConverter() }",
        "Converters = { new JsonStringEnumConverter(JsonNamingPolicy.SnakeCaseLower) }",
        "Converters = { NodaTime.Serialization.SystemTextJson.NodaConverters.InstantConverter }",
    ];

    public static IReadOnlyList<string> MemberAttributes { get; } =
    [
        "[JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]",
        "[JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]",
        "[JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]",
        "[JsonInclude]",
        "[JsonRequired]",
        "[JsonPropertyOrder(-1)]",
    ];

    /// <summary>One setting of the serializer's options; empty: it is the default serializer.</summary>
    public string Options { get; init; } = "";

    public bool IsSourceGenerated { get; init; }

    /// <summary>Those of the state's class and of its nested one.</summary>
    public string Attributes { get; init; } = "";

    /// <summary>Further members of the state's class, which have no meaning of their own.</summary>
    public string Extras { get; init; } = "";

    /// <summary>Further types.</summary>
    public string Types { get; init; } = "";

    /// <summary>Calls on the store's options, which are named <c>store</c>.</summary>
    public string Declarations { get; init; } = "";

    /// <summary>The version of which it has a copy, named <c>StateV1</c>; null: it has none.</summary>
    public Design? Former { get; init; }

    public static Design Draw(Random random)
    {
        var design = new Design([])
        {
            Options = random.OneIn(3) ? random.Pick(AllOptions) : "",
            IsSourceGenerated = random.OneIn(10),
        };
        for (var count = random.Next(1, 5); count > 0; count--)
            design = design with { Members = design.Members.Add(design.DrawMember(random)) };
        return design;
    }

    /// <summary>A member with a new meaning and a new name.</summary>
    public Member DrawMember(Random random)
    {
        var id = 1 + Members.Select(one => one.Id).DefaultIfEmpty().Max();
        var leaf = DrawLeaf(random);
        var container = random.Pick([.. Container.All.Where(one => one.Fits(leaf))]);
        var member = new Member(id, $"Part{(char)('A' + id)}", leaf, container)
        {
            Style = (Member.Form)random.Next((int)Member.Form.Clamped),
            Attributes = random.OneIn(4) ? random.Pick(MemberAttributes) : "",
            IsNested = random.OneIn(5),
        };
        if (container.IsCollection && random.OneIn(3))
            member = member with { Attributes = "[JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]" };
        return random.OneIn(2) ? member with { Initial = member.OrdinaryValue() } : member;
    }

    /// <summary>Two leaves of one version cannot have the same name.</summary>
    public Leaf DrawLeaf(Random random)
    {
        var leaf = random.Pick(Leaf.All);
        return Members.Find(one => one.Leaf.Type == leaf.Type)?.Leaf ?? leaf;
    }

    public Design Replace(Member member, Member other) => this with { Members = Members.Replace(member, other) };

    /// <summary>Replaces a leaf by one with the same name, in all members.</summary>
    public Design Redeclare(Leaf leaf) =>
        this with { Members = Members.ConvertAll(one => one.Leaf.Type == leaf.Type ? one with { Leaf = leaf } : one) };
}
