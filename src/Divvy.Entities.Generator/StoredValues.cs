using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Divvy.Entities.Generator;

/// <summary>Finds the application's types in the calls of <c>ShardStore</c> and <c>ShardTransaction</c>.</summary>
internal static class StoredValues
{
    private const string Storage = StorageDeclarations.Storage;

    /// <summary>The type argument of a read cannot be inferred.</summary>
    public static bool MayUse(SimpleNameSyntax name) =>
        name.Identifier.ValueText is "Set" or "SetAsync" or "UpdateAsync"
        || name is GenericNameSyntax { Identifier.ValueText: "Get" or "GetAsync" or "WatchAsync" };

    public static IEnumerable<string> Declare(SimpleNameSyntax name, SemanticModel model) => !MayUse(name) ? [] :
        from method in StorageDeclarations.MethodsOf(model.GetSymbolInfo(name))
        where EntityClass.Is(method.ContainingType, Storage, "ShardStore", "ShardTransaction")
        from type in method.TypeArguments.SelectMany(OwnTypesIn)
        where TypeSource.CanName(type, model.Compilation)
        select $"global::{Storage}.StoredValue({TypeSource.Of(type)})";

    private static IEnumerable<ITypeSymbol> OwnTypesIn(ITypeSymbol type) => type switch
    {
        IArrayTypeSymbol array => OwnTypesIn(array.ElementType),
        INamedTypeSymbol named => IsOfFramework(named) ? named.TypeArguments.SelectMany(OwnTypesIn) : [named],
        _ => [],
    };

    private static bool IsOfFramework(INamedTypeSymbol type) => type.DeclaringSyntaxReferences.IsEmpty
        ? TypeSource.FullNameOf(type).Split('.')[0] is "System" or "Microsoft"
        : type.IsTupleType;
}
