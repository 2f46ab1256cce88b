using System.Globalization;
using Microsoft.CodeAnalysis;

namespace Divvy.Entities.Generator;

/// <summary>What an entity class or contract declares about its keys, its expiry and its activation.</summary>
internal sealed class TraitDeclaration
{
    private readonly List<string> traits = [];

    public TraitDeclaration(EntityClass entity)
    {
        ReadKeyType(entity);
        ReadIdleTime(entity);
        if (entity.Events is { } events)
            traits.Add($"EventType = {TypeSource.Of(events)}, EventNames = {TypeSource.TupleNames(events)}");
        if (entity.State is { } state)
            traits.Add($"StateNames = {TypeSource.TupleNames(state)}");
        if (entity.Activations.Any())
            traits.Add("HasActivation = true");
    }

    /// <summary>Each continues a sentence that begins with the class's name.</summary>
    public List<string> Problems { get; } = [];

    /// <summary>Null: any text is a key.</summary>
    public static ITypeSymbol? KeyTypeOf(EntityClass entity) =>
        Find(entity, "EntityKeyAttribute")?.AttributeClass!.TypeArguments[0];

    /// <summary>The expression that creates its <c>EntityTraits</c>.</summary>
    public string ToSource() => $"new {EntitySource.Library}.EntityTraits {{ {string.Join(", ", traits)} }}";

    private static AttributeData? Find(EntityClass entity, string name) =>
        entity.Attributes.FirstOrDefault(one => EntityClass.Is(one.AttributeClass, EntityClass.Library, name));

    private void ReadKeyType(EntityClass entity)
    {
        if (KeyTypeOf(entity) is not { } type)
            return;
        if (EntityClass.Is(type, "System", "Guid", "Int64", "Int32"))
            traits.Add($"KeyType = typeof({EntitySource.Name(type)})");
        else
            Problems.Add($"declares keys of the type {type}: use Guid, long or int, or remove [EntityKey]");
    }

    private void ReadIdleTime(EntityClass entity)
    {
        if (Find(entity, "ExpiresAfterAttribute") is not { } attribute)
            return;
        if (Durations.ToMilliseconds(attribute.ConstructorArguments.FirstOrDefault().Value as string ?? "") is { } ms)
            traits.Add($"IdleMs = {ms.ToString(CultureInfo.InvariantCulture)}");
        else
            Problems.Add($"has an [ExpiresAfter] that {Durations.Rule}");
    }
}
