using System.Text.Json.Serialization.Metadata;
using Divvy.Client.Calls.Json;

namespace Divvy.Client.Shapes;

/// <summary>Lists what decides how a union, or a class with a classifier, is read: its cases, and the contracts of all
/// types inside them. Any change of these can make a stored value look like another case.</summary>
/// <remarks>A digest of the texts is recorded, so they must not change.</remarks>
internal static class ClassifiedFacts
{
    /// <summary>A generic type that refers to more than this many others expands without end.</summary>
    private const int MaxTypes = 500;

    public static List<string> Of(JsonTypeInfo root)
    {
        List<Type> types = [root.Type];
        List<string> facts = [];
        for (var index = 0; index < Math.Min(types.Count, MaxTypes); index++)
        {
            var contract = root.Options.GetTypeInfo(types[index]);
            facts.Add(TypeNames.Of(contract.Type));
            facts.AddRange(FactsOf(contract));
            types.AddRange([.. PartsOf(contract).Except(types)]);
        }

        return facts;
    }

    /// <summary>The cases of a union, or the derived types of a class.</summary>
    public static IEnumerable<Type> CasesOf(JsonTypeInfo contract) => contract.Kind == JsonTypeInfoKind.Union
        ? contract.UnionCases.Select(one => one.CaseType)
        : contract.PolymorphismOptions?.DerivedTypes.Select(one => one.DerivedType) ?? [];

    private static IEnumerable<JsonPropertyInfo> MembersOf(JsonTypeInfo contract) =>
        contract.Properties.Where(ObjectContract.IsRead).OrderBy(one => one.Name, StringComparer.Ordinal);

    private static IEnumerable<Type> PartsOf(JsonTypeInfo contract)
    {
        var members = MembersOf(contract).Where(one => one.CustomConverter is null).Select(one => one.PropertyType);
        Type?[] contents = [contract.KeyType, contract.ElementType ?? ReadOnlyContracts.ElementTypeOf(contract)];
        return CasesOf(contract).Concat(members).Concat(contents.OfType<Type>());
    }

    private static IEnumerable<string> FactsOf(JsonTypeInfo contract)
    {
        if (contract.TypeClassifier?.Method.DeclaringType is { } classifier)
            yield return $"classifier {TypeNames.Of(AuthorOf(classifier))}";
        foreach (var one in CasesOf(contract))
            yield return $"case {TypeNames.Of(one)}";
        foreach (var one in contract.PolymorphismOptions?.DerivedTypes ?? [])
            yield return $"{contract.PolymorphismOptions!.TypeDiscriminatorPropertyName} {one.TypeDiscriminator}";
        foreach (var rule in ReadingRules.Of(contract))
            yield return rule;
        foreach (var member in MembersOf(contract))
            yield return FactOf(member, contract);
        if (contract.Kind != JsonTypeInfoKind.None)
            yield break;
        var scalar = ScalarShapes.Of(contract);
        yield return scalar?.Kind.ToString() ?? OpaqueForms.Of(contract.Type, contract.Converter, contract.Options);
        foreach (var name in scalar?.Members ?? [])
            yield return FormattableString.Invariant($"{name.Name}={name.Number}{name.WrittenBy}");
    }

    private static string FactOf(JsonPropertyInfo member, JsonTypeInfo owner)
    {
        var form = member.CustomConverter is { } converter
            ? OpaqueForms.Of(member.PropertyType, converter, owner.Options)
            : TypeNames.Of(member.PropertyType);
        var omitted = ExactMembers.DependsOnInitializer(member, owner) ? OpaqueForms.OfOmitted(member, owner) : "";
        return $"{member.Name} {form} {member.IsRequired} {omitted} {string.Join(',', ReadingRules.Of(member, owner))}";
    }

    /// <summary>The class that has the code. The names of what is nested in it can change with the compiler.</summary>
    private static Type AuthorOf(Type type) =>
        type.DeclaringType is { } outer && (type.Name is ['<', ..] || TypeLayout.IsFramework(type))
            ? AuthorOf(outer)
            : type;
}
