using Microsoft.CodeAnalysis;

namespace Divvy.Entities.Generator;

/// <summary>The mistakes that would keep the callers of a contract from reaching its class.</summary>
internal static class ContractRules
{
    /// <summary>Each problem continues a sentence that begins with the symbol's name.</summary>
    public static IEnumerable<(ISymbol Symbol, string Problem)> Check(EntityClass entity) =>
        entity.IsContract ? CheckContract(entity) : entity.Contracts.SelectMany(one => CheckClass(entity, one));

    private static IEnumerable<(ISymbol, string)> CheckContract(EntityClass contract)
    {
        foreach (var member in contract.Own.SelectMany(type => type.GetMembers()))
        {
            if (member is (IPropertySymbol or IEventSymbol) and { IsStatic: false })
                yield return (member, "is not a method, so it cannot be called remotely: make it a [ReadOnly] method");
            if (EntityClass.IsAboutAuthorization(member.GetAttributes()))
                yield return (member, "has an authorization attribute, which counts only on the class's method");
        }
    }

    private static IEnumerable<(ISymbol, string)> CheckClass(EntityClass entity, EntityClass contract)
    {
        var name = contract.Type.Name;
        if (contract.Name != entity.Name)
            yield return (entity.Type, $"is not named like {name}: give that [EntityName(\"{entity.Name}\")]");
        if (!AreEqual(TraitDeclaration.KeyTypeOf(entity), TraitDeclaration.KeyTypeOf(contract)))
            yield return (entity.Type, $"has other keys than {name}: put [EntityKey] on the contract");
        if (contract.Events is not null && !AreEqual(entity.Events, contract.Events))
            yield return (entity.Type, $"must derive from Entity<TState, {contract.Events.Name}> to implement {name}");
        foreach (var declared in contract.Methods)
        {
            var implementation = entity.Type.FindImplementationForInterfaceMember(declared);
            var method = entity.Methods.Find(
                one => EntityClass.Declarations(one).Any(other => AreEqual(other, implementation)));
            if (method is null && implementation is not null)
                yield return (entity.Type, $"must implement {name}.{declared.Name} as a public method");
            else if (method is not null && !AreCalledAlike(method, declared))
                yield return (method, $"has another [EntityName] or other services than in {name}: declare them there");
            else if (method is not null && FindLostPart(method, declared) is { } lost)
                yield return (method, $"lacks {lost}, which it has in {name}: repeat that in the class");
        }
    }

    private static bool AreCalledAlike(IMethodSymbol method, IMethodSymbol declared) =>
        EntityClass.NameOf(method) == EntityClass.NameOf(declared)
        && EntityClass.ArgumentsOf(method).Count == EntityClass.ArgumentsOf(declared).Count;

    /// <summary>The class's method decides about a missing argument. One that is inherited from a class without the
    /// contract does not get the contract's attributes.</summary>
    private static string? FindLostPart(IMethodSymbol method, IMethodSymbol declared)
    {
        var differing = declared.Parameters.FirstOrDefault(one => one.HasExplicitDefaultValue
            && !(method.Parameters[one.Ordinal] is { HasExplicitDefaultValue: true } own
                && Equals(own.ExplicitDefaultValue, one.ExplicitDefaultValue)));
        if (differing is not null)
            return $"the default value of '{differing.Name}'";
        var known = EntityClass.Declarations(method).SelectMany(one => one.GetAttributes()).ToList();
        return declared.GetAttributes().Select(one => one.AttributeClass)
            .Where(type => type?.ContainingNamespace?.ToDisplayString() == EntityClass.Library)
            .FirstOrDefault(type => !known.Exists(one => AreEqual(one.AttributeClass, type)))?.Name;
    }

    private static bool AreEqual(ISymbol? one, ISymbol? other) => SymbolEqualityComparer.Default.Equals(one, other);
}
