using Microsoft.CodeAnalysis;

namespace Divvy.Entities.Generator;

/// <summary>A class of entities or effects as the compiler sees it.</summary>
internal sealed class EntityClass
{
    public const string Library = "Divvy.Entities";

    private const string Suffix = "Async";

    private EntityClass(List<INamedTypeSymbol> own, ITypeSymbol? events)
    {
        (Own, Events) = (own, events);
        var all = own.SelectMany(type => type.GetMembers()).OfType<IMethodSymbol>().ToList();
        Methods =
        [
            .. all.Where(method => method is
                    { MethodKind: MethodKind.Ordinary, IsStatic: false, DeclaredAccessibility: Accessibility.Public }
                && method.Name is not ("Dispose" or "DisposeAsync")
                && Declarations(method).Last().ContainingType.SpecialType != SpecialType.System_Object
                && !all.Any(other => SymbolEqualityComparer.Default.Equals(other.OverriddenMethod, method))),
        ];
    }

    /// <summary>The class, and its base classes below Divvy's.</summary>
    public List<INamedTypeSymbol> Own { get; }

    public INamedTypeSymbol Type => Own[0];

    /// <summary>Null: it publishes none.</summary>
    public ITypeSymbol? Events { get; }

    public List<IMethodSymbol> Methods { get; }

    public bool IsEffect => Is(Own[Own.Count - 1].BaseType, Library, "Effect");

    public string Name => GivenName(Type) ?? Type.Name;

    /// <summary>Null: it is neither an entity nor an effect.</summary>
    public static EntityClass? Of(INamedTypeSymbol type)
    {
        List<INamedTypeSymbol> own = [];
        for (var current = type; current is not null; current = current.BaseType)
        {
            if (Is(current, Library, "Entity", "Effect"))
                return own.Count == 0 ? null : new(own, current.TypeArguments.ElementAtOrDefault(1));
            own.Add(current);
        }

        return null;
    }

    public static bool Is(ITypeSymbol? type, string space, params string[] names) =>
        type is not null && names.Contains(type.Name) && type.ContainingNamespace?.ToDisplayString() == space;

    public static bool IsToken(ITypeSymbol type) => Is(type, "System.Threading", "CancellationToken");

    /// <summary>The attribute that makes a parameter a service; null: it is an argument or the token.</summary>
    public static AttributeData? ServiceAttributeOf(IParameterSymbol parameter) =>
        parameter.GetAttributes().FirstOrDefault(attribute =>
            Is(attribute.AttributeClass, "Microsoft.Extensions.DependencyInjection", "FromKeyedServicesAttribute")
            || attribute.AttributeClass?.AllInterfaces.Any(one => one.Name == "IFromServiceMetadata") == true);

    /// <summary>The parameters whose values a caller sends.</summary>
    public static List<IParameterSymbol> ArgumentsOf(IMethodSymbol method) =>
        [.. method.Parameters.Where(one => !IsToken(one.Type) && ServiceAttributeOf(one) is null)];

    /// <summary>Whether the method, or one that it overrides, has <c>[Authorize]</c> or <c>[AllowAnonymous]</c>.
    /// </summary>
    public static bool HasAuthorization(IMethodSymbol method) =>
        Declarations(method).SelectMany(one => one.GetAttributes())
            .SelectMany(attribute => attribute.AttributeClass?.AllInterfaces ?? [])
            .Any(one => one.Name is "IAuthorizeData" or "IAllowAnonymous");

    public static bool IsTask(ITypeSymbol type) => Is(type, "System.Threading.Tasks", "Task", "ValueTask");

    /// <summary>What a caller receives; null: nothing.</summary>
    public static ITypeSymbol? ResultOf(IMethodSymbol method) =>
        IsTask(method.ReturnType) ? ((INamedTypeSymbol)method.ReturnType).TypeArguments.FirstOrDefault()
        : method.ReturnsVoid ? null
        : method.ReturnType;

    /// <summary>Its name in generated code.</summary>
    public static string StemOf(IMethodSymbol method) =>
        method.Name.Length > Suffix.Length && method.Name.EndsWith(Suffix, StringComparison.Ordinal)
            ? method.Name.Substring(0, method.Name.Length - Suffix.Length)
            : method.Name;

    /// <summary>Its name in calls and stored messages.</summary>
    public static string NameOf(IMethodSymbol method) =>
        Declarations(method).Select(GivenName).FirstOrDefault(name => name is not null) ?? StemOf(method);

    public static bool IsReadOnly(IMethodSymbol method) =>
        Declarations(method).SelectMany(one => one.GetAttributes())
            .Any(attribute => Is(attribute.AttributeClass, Library, "ReadOnlyAttribute"));

    /// <summary>The method, and those that it overrides.</summary>
    public static IEnumerable<IMethodSymbol> Declarations(IMethodSymbol method)
    {
        for (var current = method; current is not null; current = current.OverriddenMethod)
            yield return current;
    }

    private static string? GivenName(ISymbol symbol) => symbol.GetAttributes()
        .Where(attribute => Is(attribute.AttributeClass, Library, "EntityNameAttribute"))
        .Select(attribute => attribute.ConstructorArguments.FirstOrDefault().Value as string ?? "").FirstOrDefault();
}
