using Microsoft.CodeAnalysis;

namespace Divvy.Entities.Generator;

/// <summary>A class of entities or effects, or the contract of an entity class, as the compiler sees it.</summary>
internal sealed class EntityClass
{
    public const string Library = "Divvy.Entities";

    private const string Marker = "IEntityContract";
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
                && Overrides(method).Last().ContainingType.SpecialType != SpecialType.System_Object
                && !all.Any(other => SymbolEqualityComparer.Default.Equals(other.OverriddenMethod, method))),
        ];
    }

    /// <summary>The class or contract, and what it derives from below Divvy's types.</summary>
    public List<INamedTypeSymbol> Own { get; }

    public INamedTypeSymbol Type => Own[0];

    /// <summary>Null: it publishes none.</summary>
    public ITypeSymbol? Events { get; }

    public List<IMethodSymbol> Methods { get; }

    public bool IsEffect => Is(Own[Own.Count - 1].BaseType, Library, "Effect");

    public bool IsContract => Type.TypeKind == TypeKind.Interface;

    public string Name => GivenName(Type) ?? (IsContract ? WithoutPrefix(Type.Name) : Type.Name);

    /// <summary>The contracts that it implements, except those that another of them derives from.</summary>
    public IEnumerable<EntityClass> Contracts
    {
        get
        {
            var all = Type.AllInterfaces.Where(IsContractType).ToList();
            return all.Where(one => !one.IsGenericType && !all.Any(other => other.AllInterfaces.Contains(one)))
                .Select(Of).OfType<EntityClass>();
        }
    }

    /// <summary>The attributes of the class, of its base classes, and then of its contracts.</summary>
    public IEnumerable<AttributeData> Attributes =>
        Own.Concat(Type.AllInterfaces.Where(IsContractType)).SelectMany(type => type.GetAttributes());

    /// <summary>Null: it has no state.</summary>
    public ITypeSymbol? State => Own[Own.Count - 1].BaseType?.TypeArguments.FirstOrDefault();

    /// <summary>Its overrides of <c>OnActivatedAsync</c>.</summary>
    public IEnumerable<IMethodSymbol> Activations => Own.SelectMany(type => type.GetMembers("OnActivatedAsync"))
        .OfType<IMethodSymbol>().Where(one => one.IsOverride);

    /// <summary>Null: it is not an entity, an effect or a contract.</summary>
    public static EntityClass? Of(INamedTypeSymbol type)
    {
        if (IsContractType(type))
        {
            var events = type.AllInterfaces.FirstOrDefault(one => one.IsGenericType && Is(one, Library, Marker));
            var bases = type.AllInterfaces.Where(one => !Is(one, Library, Marker));
            return new([type, .. bases], events?.TypeArguments[0]);
        }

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
        IsAboutAuthorization(Overrides(method).SelectMany(one => one.GetAttributes()));

    public static bool IsAboutAuthorization(IEnumerable<AttributeData> attributes) =>
        attributes.SelectMany(attribute => attribute.AttributeClass?.AllInterfaces ?? [])
            .Any(one => one.Name is "IAuthorizeData" or "IAuthorizationRequirementData" or "IAllowAnonymous");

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
            .Any(attribute => Is(attribute.AttributeClass, Library, "ReadOnlyAttribute", "AwaitableAttribute"));

    public static bool IsAwaitable(IMethodSymbol method) =>
        Declarations(method).SelectMany(one => one.GetAttributes())
            .Any(attribute => Is(attribute.AttributeClass, Library, "AwaitableAttribute"));

    /// <summary>The method, those that it overrides, and those of contracts that they implement.</summary>
    public static IEnumerable<IMethodSymbol> Declarations(IMethodSymbol method) =>
        Overrides(method).Concat(Overrides(method).SelectMany(Implemented));

    private static bool IsContractType(INamedTypeSymbol type) => type.TypeKind == TypeKind.Interface
        && !Is(type, Library, Marker) && type.AllInterfaces.Any(one => Is(one, Library, Marker));

    private static string WithoutPrefix(string name) =>
        name.Length > 1 && name[0] == 'I' && char.IsUpper(name[1]) ? name.Substring(1) : name;

    private static IEnumerable<IMethodSymbol> Implemented(IMethodSymbol method) =>
        method.ContainingType.AllInterfaces.Where(IsContractType)
            .SelectMany(contract => contract.AllInterfaces.Insert(0, contract))
            .SelectMany(type => type.GetMembers(method.Name)).OfType<IMethodSymbol>()
            .Where(declared => SymbolEqualityComparer.Default.Equals(
                method.ContainingType.FindImplementationForInterfaceMember(declared), method));

    private static IEnumerable<IMethodSymbol> Overrides(IMethodSymbol method)
    {
        for (var current = method; current is not null; current = current.OverriddenMethod)
            yield return current;
    }

    private static string? GivenName(ISymbol symbol) => symbol.GetAttributes()
        .Where(attribute => Is(attribute.AttributeClass, Library, "EntityNameAttribute"))
        .Select(attribute => attribute.ConstructorArguments.FirstOrDefault().Value as string ?? "").FirstOrDefault();
}
