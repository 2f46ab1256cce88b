using Microsoft.CodeAnalysis;

namespace Divvy.Entities.Generator;

/// <summary>Writes the expressions that tell the runtime about types.</summary>
internal static class TypeSource
{
    public static string Of(ITypeSymbol type) => type.TypeKind == TypeKind.Dynamic
        ? "typeof(object)"
        : $"typeof({type.ToDisplayString(SymbolDisplayFormat.FullyQualifiedFormat)})";

    /// <summary>An array of <c>DeclaredMember</c>.</summary>
    public static string Members(IEnumerable<(string Name, ITypeSymbol Type, bool IsRequired)> members)
    {
        var items = members.Select(
            one => $"new({EntitySource.Literal(one.Name)}, {Of(one.Type)}, {EntitySource.Literal(one.IsRequired)})"
                + $" {{ TupleNames = {TupleNames(one.Type)} }}");
        return $"new {EntitySource.Library}.DeclaredMember[] {{ {string.Join(", ", items)} }}";
    }

    /// <summary>The names of the elements of all tuples in some types, which the runtime cannot see.</summary>
    public static string TupleNames(params ITypeSymbol[] types) =>
        EntitySource.Literal(string.Join(",", types.SelectMany(ElementsIn)));

    /// <summary>Whether an attribute of the assembly can name a type.</summary>
    public static bool CanName(ITypeSymbol type, Compilation compilation) => type switch
    {
        IArrayTypeSymbol array => CanName(array.ElementType, compilation),
        INamedTypeSymbol named =>
            IsVisible(named, compilation) && ArgumentsOf(named).All(one => CanName(one, compilation)),
        _ => type.TypeKind == TypeKind.Dynamic,
    };

    /// <summary>Whether an attribute of the assembly can name a type, apart from its type arguments.</summary>
    public static bool IsVisible(INamedTypeSymbol type, Compilation compilation) =>
        type is { TypeKind: not TypeKind.Error, IsAnonymousType: false, IsFileLocal: false }
        && compilation.IsSymbolAccessibleWithin(type.OriginalDefinition, compilation.Assembly)
        && (type.ContainingType is null || IsVisible(type.ContainingType, compilation))
        && IsGlobal(type, compilation);

    /// <summary>The type arguments as reflection lists them, which begins with those of the containing types.</summary>
    public static IEnumerable<ITypeSymbol> ArgumentsOf(INamedTypeSymbol? type) =>
        type is null ? [] : ArgumentsOf(type.ContainingType).Concat(type.TypeArguments);

    /// <summary>The name of a type's definition, as reflection spells it.</summary>
    public static string FullNameOf(ISymbol symbol) => symbol.ContainingSymbol switch
    {
        INamedTypeSymbol outer => $"{FullNameOf(outer)}+{symbol.MetadataName}",
        INamespaceSymbol { IsGlobalNamespace: false } space => $"{FullNameOf(space)}.{symbol.MetadataName}",
        _ => symbol.MetadataName,
    };

    private static IEnumerable<string> ElementsIn(ITypeSymbol type) => type switch
    {
        IArrayTypeSymbol array => ElementsIn(array.ElementType),
        INamedTypeSymbol { IsTupleType: true, TupleElements: var elements } =>
            elements.Select(one => one.Name).Concat(elements.SelectMany(one => ElementsIn(one.Type))),
        _ => ArgumentsOf(type as INamedTypeSymbol).SelectMany(ElementsIn),
    };

    /// <summary>A type behind an extern alias is not in the global namespace.</summary>
    private static bool IsGlobal(INamedTypeSymbol type, Compilation compilation) =>
        compilation.GetMetadataReference(type.ContainingAssembly) is not { Properties.Aliases: var aliases }
        || aliases.IsEmpty || aliases.Contains("global");
}
