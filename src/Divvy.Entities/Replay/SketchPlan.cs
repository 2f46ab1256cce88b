using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Divvy.Client.Calls.Json;
using Divvy.Client.Shapes;
using Divvy.Core.Keys;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Entities;

/// <summary>What <see cref="SketchWriter"/> needs to know of one type. Thread-safe.</summary>
internal sealed class SketchPlan(TypeShape shape, SketchPlans plans, TypeCatalog catalog)
{
    public TypeShape Shape => shape;

    /// <summary>A part of the path, so that values are compared only if both versions write them alike.</summary>
    public ulong Form { get; } = KeyHash.Of($"{(int)shape.Kind}/{FormOf(shape)}");

    /// <summary>Whether it keeps the members that it does not declare.</summary>
    public bool HasExtensionData { get; } = shape.Kind == TypeKind.Object
        && catalog.Options!.GetTypeInfo(catalog.TypeOf(shape)!).Properties.Any(property => property.IsExtensionData);

    public SketchPlan Element => field ??= plans.Of(shape.Element);

    /// <summary>The members of an object, by the names that it accepts.</summary>
    public Dictionary<string, Member> Members => field ??= shape.Members.ToDictionary(
        member => member.Name,
        member => new Member(KeyHash.Of(member.Name), member, plans.Of(member.Type), FindOmitting(member)),
        shape.IsCaseSensitive ? StringComparer.Ordinal : StringComparer.OrdinalIgnoreCase);

    /// <summary>The members whose absence is a value, and not a sign of another version.</summary>
    public Member[] Omissible => field ??= [.. Members.Values.Where(member => member.Shape.IsOmissible)];

    public SketchPlan Derived(string name) => shape.FindDerived(name) is { } derived ? plans.Of(derived.Type) : this;

    /// <summary>A hash of the names that a number of an enum stands for.</summary>
    public ulong HashNames(long number)
    {
        var names = 0UL;
        foreach (var member in shape.Members)
        {
            if (member.Number == number)
                return names + KeyHash.Of(member.Name);
            if (shape.Kind != TypeKind.Flags || (member.Number & number) == 0)
                continue;
            names += KeyHash.Of(member.Name);
            number &= ~member.Number;
        }
        return names + (ulong)number;
    }

    private static string FormOf(TypeShape type) => type switch
    {
        { Kind: TypeKind.Number, Form: "Half" or "Single" or "Double" or "Decimal" } => type.Form,
        { Kind: TypeKind.Text or TypeKind.List } => type.Form,
        _ => "",
    };

    private JsonPropertyInfo? FindOmitting(MemberShape member)
    {
        if (!member.IsOmissible)
            return null;
        var owner = catalog.Options!.GetTypeInfo(catalog.TypeOf(shape)!);
        return owner.Properties.FirstOrDefault(
            property => property.Name == member.Name && ExactMembers.DependsOnInitializer(property, owner));
    }

    /// <param name="NameHash">A hash of its name.</param>
    /// <param name="Shape">Its shape.</param>
    /// <param name="Plan">The plan of its type.</param>
    /// <param name="Omitting">Its contract, if versions up to 0.4.0 leave out its default.</param>
    internal sealed record Member(ulong NameHash, MemberShape Shape, SketchPlan Plan, JsonPropertyInfo? Omitting)
    {
        /// <summary>Later versions write that default, and their sketches must still agree with stored ones.</summary>
        public bool Counts(JsonElement value) =>
            !Shape.IsComputed && (Omitting is null || !ExactMembers.IsDefault(value, Omitting));
    }
}
