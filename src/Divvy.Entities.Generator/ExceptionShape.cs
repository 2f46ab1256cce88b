using Microsoft.CodeAnalysis;

namespace Divvy.Entities.Generator;

/// <summary>How a declared exception is taken apart, and created again from its properties.</summary>
internal sealed class ExceptionShape
{
    private readonly INamedTypeSymbol type;
    private readonly List<IPropertySymbol> properties;
    private readonly IMethodSymbol? constructor;

    public ExceptionShape(INamedTypeSymbol type)
    {
        this.type = type;
        properties =
        [
            .. BasesOf(type).TakeWhile(one => !IsException(one)).SelectMany(one => one.GetMembers())
                .OfType<IPropertySymbol>()
                .Where(one => one is { IsStatic: false, IsIndexer: false, IsOverride: false }
                    && one.GetMethod?.DeclaredAccessibility == Accessibility.Public),
        ];
        // The constructor that restores the most properties, and then the one that also takes the message.
        constructor = type.InstanceConstructors
            .Where(one => one.DeclaredAccessibility == Accessibility.Public && one.Parameters.All(IsKnown))
            .OrderByDescending(one => one.Parameters.Count(parameter => PropertyOf(parameter) is not null))
            .ThenByDescending(one => one.Parameters.Any(IsMessage))
            .ThenBy(one => one.Parameters.Length).FirstOrDefault();
    }

    /// <summary>Null: it can be declared.</summary>
    public string? Problem
    {
        get
        {
            var start = $"declares {type.ToDisplayString()}";
            if (constructor is null || type.IsAbstract)
                return $"{start}, which needs a public constructor whose parameters are its message or its properties";
            var dropped = properties.Except<IPropertySymbol>(Restored, SymbolEqualityComparer.Default);
            if (dropped.FirstOrDefault(HasOwnValue) is { } lost)
                return $"{start}, whose {lost.Name} would be lost: make it settable or a parameter of the constructor";
            return Restored.FirstOrDefault(one => EntityRules.IsUnserializable(one.Type)) is { } wrong
                ? $"{start}, whose {wrong.Name} cannot be serialized"
                : null;
        }
    }

    private IEnumerable<IPropertySymbol> Passed => constructor!.Parameters.Select(PropertyOf).OfType<IPropertySymbol>();

    private IEnumerable<IPropertySymbol> Assigned => properties
        .Where(one => one.SetMethod?.DeclaredAccessibility == Accessibility.Public)
        .Where(one => one.IsRequired || !Passed.Contains(one, SymbolEqualityComparer.Default));

    private IEnumerable<IPropertySymbol> Restored =>
        Passed.Union<IPropertySymbol>(Assigned, SymbolEqualityComparer.Default);

    /// <summary>The type and all that it derives from.</summary>
    public static IEnumerable<ITypeSymbol> BasesOf(ITypeSymbol type)
    {
        for (ITypeSymbol? current = type; current is not null; current = current.BaseType)
            yield return current;
    }

    public static bool IsException(ITypeSymbol type) => EntityClass.Is(type, "System", "Exception");

    /// <summary>The expression that creates its <c>DeclaredException</c>.</summary>
    public string ToSource()
    {
        var name = EntitySource.Name(type);
        var writes = Restored.Select(one => $"members.Set({EntitySource.Literal(one.Name)}, thrown.@{one.Name}); ");
        var arguments = string.Join(", ", constructor!.Parameters.Select(ValueOf));
        var assignments = string.Join(", ", Assigned.Select(one => $"@{one.Name} = {Read(one)}"));
        return $"{EntitySource.Library}.DeclaredException.Of<{name}>("
            + $"static (thrown, members) => {{ {string.Concat(writes)}}},"
            + $" static members => new {name}({arguments}) {{ {assignments} }},"
            + $" {TypeSource.Members(Restored.Select(one => (one.Name, one.Type, IsRequired: false)))})";
    }

    private static bool IsMessage(IParameterSymbol parameter) =>
        parameter is { Name: "message", Type.SpecialType: SpecialType.System_String };

    private static bool HasOwnValue(IPropertySymbol property) => property.SetMethod is not null
        || property.ContainingType.GetMembers().OfType<IFieldSymbol>()
            .Any(field => SymbolEqualityComparer.Default.Equals(field.AssociatedSymbol, property));

    private static string Read(IPropertySymbol property) =>
        $"members.Get<{EntitySource.Name(property.Type)}>({EntitySource.Literal(property.Name)})";

    private bool IsKnown(IParameterSymbol parameter) =>
        PropertyOf(parameter) is not null || IsMessage(parameter) || IsException(parameter.Type);

    private IPropertySymbol? PropertyOf(IParameterSymbol parameter) => properties.Find(
        one => string.Equals(one.Name, parameter.Name, StringComparison.OrdinalIgnoreCase)
            && SymbolEqualityComparer.Default.Equals(one.Type, parameter.Type));

    /// <summary>An inner exception does not travel.</summary>
    private string ValueOf(IParameterSymbol parameter)
    {
        if (PropertyOf(parameter) is { } property)
            return Read(property);
        return IsMessage(parameter) ? "members.Message" : "default(global::System.Exception)";
    }
}
