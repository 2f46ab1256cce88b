using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Divvy.Entities.Generator;

/// <summary>The mistakes in an entity class that the compiler can find.</summary>
internal static class EntityRules
{
    private const int MaxNameLength = 100;

    private static readonly DiagnosticDescriptor unsupportedClass =
        Rule("DIVVY001", "The class cannot be an entity or effect", "'{0}' cannot be {1}");

    private static readonly DiagnosticDescriptor unsupportedMethod =
        Rule("DIVVY002", "The method cannot be called remotely", "'{0}' {1}; change it, or make it private");

    private static readonly DiagnosticDescriptor invalidName = Rule("DIVVY003", "The name cannot be used", "'{0}' {1}");

    private static readonly DiagnosticDescriptor notStored = Rule(
        "DIVVY005", "The member is not stored",
        "'{0}' is not stored, and is lost whenever the entity leaves memory: move it into State",
        DiagnosticSeverity.Warning);

    private static readonly DiagnosticDescriptor flushAfterChange = Rule(
        "DIVVY006", "FlushAsync does not store the current turn",
        "'{0}' calls FlushAsync after a change, which is stored only when the method returns: give the other system"
            + " TurnId as its idempotency key, or reveal the change in a later turn",
        DiagnosticSeverity.Warning);

    private static readonly DiagnosticDescriptor invalidFailures =
        Rule("DIVVY008", "The retry policy or declared exception is invalid", "'{0}' {1}");

    private static readonly DiagnosticDescriptor invalidContract =
        Rule("DIVVY009", "The contract and its class do not match", "'{0}' {1}");

    private static readonly DiagnosticDescriptor invalidTrait =
        Rule("DIVVY010", "The type of the keys or the expiry is invalid", "'{0}' {1}");

    private static readonly DiagnosticDescriptor invalidWait =
        Rule("DIVVY017", "The method cannot be awaitable", "'{0}' cannot be [Awaitable], because {1}");

    public static IEnumerable<Diagnostic> Check(EntityClass entity, StateUse uses)
    {
        var type = entity.Type;
        var kind = entity.IsEffect ? "an effect" : "an entity";
        if (ProblemOf(type) is { } problem)
            yield return Report(unsupportedClass, type, $"{kind}, because it {problem}");
        if (!IsName(entity.Name))
            yield return Report(invalidName, type, NameRule);
        foreach (var method in entity.Methods)
        {
            if (ProblemOf(method) is { } wrong)
                yield return Report(unsupportedMethod, method, wrong);
            if (NameProblemOf(entity, method) is { } clash)
                yield return Report(invalidName, method, clash);
            if (EntityClass.IsAwaitable(method) && WaitProblemOf(entity, method) is { } obstacle)
                yield return Report(invalidWait, method, obstacle);
            foreach (var mistake in new FailureDeclaration(entity, method).Problems)
                yield return Report(invalidFailures, method, mistake);
        }

        if (entity.IsEffect)
            yield break;
        foreach (var (symbol, mistake) in ContractRules.Check(entity))
            yield return Report(invalidContract, symbol, mistake);
        foreach (var mistake in new TraitDeclaration(entity).Problems)
            yield return Report(invalidTrait, type, mistake);
        if (LacksInitialState(entity))
        {
            var state = entity.State!.ToDisplayString(SymbolDisplayFormat.MinimallyQualifiedFormat);
            var value = entity.State is IArrayTypeSymbol ? "[]" : "new(...)";
            yield return Report(
                unsupportedClass,
                type,
                $"an entity, because {state} has no constructor without parameters: pass its initial"
                    + $" value, as in {type.Name}() : Entity<{state}>(() => {value})");
        }

        foreach (var method in entity.Own.SelectMany(own => own.GetMembers()).OfType<IMethodSymbol>())
        {
            if (uses.FindFlushAfterChange(method) is { } flush)
                yield return Diagnostic.Create(flushAfterChange, flush, method.Name);
        }

        foreach (var field in entity.Own.SelectMany(own => own.GetMembers()).OfType<IFieldSymbol>().Where(IsMutable))
        {
            if (!IsPreparedByActivation(entity, field.AssociatedSymbol ?? field))
                yield return Report(notStored, field.AssociatedSymbol ?? field);
        }
    }

    private static string NameRule =>
        $"needs an [EntityName] of 1 to {MaxNameLength} letters, digits, dots, hyphens and underscores";

    private static bool IsName(string name) => name.Length is > 0 and <= MaxNameLength
        && name.All(letter => char.IsLetterOrDigit(letter) || letter is '.' or '-' or '_');

    private static string? ProblemOf(INamedTypeSymbol type)
    {
        for (var current = type; current is not null; current = current.ContainingType)
        {
            if (current.IsGenericType)
                return "is generic: make it abstract, and derive a class for each type argument";
            if (current.IsFileLocal
                || current.DeclaredAccessibility is not (Accessibility.Public or Accessibility.Internal))
                return "is neither public nor internal";
        }

        var constructors = type.InstanceConstructors.Count(one => one.DeclaredAccessibility == Accessibility.Public);
        return constructors == 1 || type.TypeKind == TypeKind.Interface
            ? null
            : "does not have exactly one public constructor";
    }

    /// <summary>A base class in another assembly is assumed to pass the initial value.</summary>
    private static bool LacksInitialState(EntityClass entity)
    {
        var isCreatable = entity.State is null or { IsValueType: true } or { TypeKind: TypeKind.Error }
            || (entity.State is INamedTypeSymbol { IsAbstract: false } state && state.InstanceConstructors
                .Any(one => one is { Parameters.Length: 0, DeclaredAccessibility: Accessibility.Public }));
        var parts = entity.Own[entity.Own.Count - 1].DeclaringSyntaxReferences;
        return !isCreatable && parts.Length > 0 && !parts.SelectMany(part => part.GetSyntax().DescendantNodes()).Any(
            node => node is PrimaryConstructorBaseTypeSyntax { ArgumentList.Arguments.Count: > 0 }
                or ConstructorInitializerSyntax { ArgumentList.Arguments.Count: > 0 });
    }

    /// <summary>Such a member is filled again for each object, so it is not lost.</summary>
    private static bool IsPreparedByActivation(EntityClass entity, ISymbol member) => entity.Activations
        .SelectMany(method => method.DeclaringSyntaxReferences)
        .Any(part => part.GetSyntax().DescendantTokens().Any(token => token.ValueText == member.Name));

    private static string? ProblemOf(IMethodSymbol method)
    {
        if (method.IsGenericMethod)
            return "is generic";
        if (method.IsAsync && method.ReturnsVoid)
            return "is async void, so its turn would end at its first await";
        if (method.RefKind != RefKind.None || method.Parameters.Any(one => one.RefKind != RefKind.None))
            return "passes a value by reference";
        var sent = method.Parameters.Where(one => EntityClass.ServiceAttributeOf(one) is null).ToList();
        var arguments = sent.Where((one, index) => !EntityClass.IsToken(one.Type) || index < sent.Count - 1);
        return arguments.Select(one => one.Type).Append(EntityClass.ResultOf(method)).FirstOrDefault(IsUnserializable)
            is { } type
            ? $"passes a {type.ToDisplayString()}, which cannot be serialized"
            : null;
    }

    public static bool IsUnserializable(ITypeSymbol? type) => type is not null
        && (type.IsRefLikeType || type.TypeKind is TypeKind.Delegate or TypeKind.Pointer or TypeKind.FunctionPointer
            || EntityClass.IsTask(type) || EntityClass.IsToken(type) || EntityClass.Is(type, "System.IO", "Stream")
            || EntityClass.Is(type, "System.Collections.Generic", "IAsyncEnumerable")
            || EntityClass.Is(type, "Divvy.Entities", "EntityRef", "EntitySender", "EffectSender", "PendingEffect")
            || EntityClass.Is(type, "Divvy.Entities", "EntityDictionary", "EntityList", "EntityItems", "EntityRange"));

    private static string? NameProblemOf(EntityClass entity, IMethodSymbol method)
    {
        var (name, stem) = (EntityClass.NameOf(method), EntityClass.StemOf(method));
        if (!IsName(name))
            return NameRule;
        if (entity.Events is not null && stem == EntitySource.ReadEvents)
            return "has the name of the generated method that subscribes to events";
        if (entity.Methods.Count(other => EntityClass.NameOf(other) == name) > 1)
            return "is overloaded, but a call names only the method: rename it, or give it its own [EntityName]";
        var alike = entity.Methods.Count(other => EntityClass.StemOf(other) == stem && TakeSame(method, other));
        return alike > 1 ? "differs from another method only by Async, its services or its token: rename it" : null;
    }

    private static string? WaitProblemOf(EntityClass entity, IMethodSymbol method)
    {
        if (entity.IsEffect)
            return "it belongs to an effect: handle its result in the entity, and wait for that";
        var result = EntityClass.ResultOf(method);
        var isNullable = result is { IsValueType: false, NullableAnnotation: not NullableAnnotation.NotAnnotated }
            or { OriginalDefinition.SpecialType: SpecialType.System_Nullable_T };
        if (!isNullable)
            return "its result is not nullable: return null until there is an outcome";
        var stem = EntitySource.WaitPrefix + EntityClass.StemOf(method);
        var isTaken = stem == "WaitForProjections" || entity.Methods.Exists(other => EntityClass.StemOf(other) == stem);
        return isTaken ? $"a method named {stem}Async exists already: rename it" : null;
    }

    private static bool TakeSame(IMethodSymbol one, IMethodSymbol other) =>
        EntityClass.ArgumentsOf(one).Select(parameter => parameter.Type).SequenceEqual<ISymbol>(
            EntityClass.ArgumentsOf(other).Select(parameter => parameter.Type), SymbolEqualityComparer.Default);

    /// <summary>The parameters of a primary constructor are services.</summary>
    private static bool IsMutable(IFieldSymbol field) =>
        !field.IsStatic && (!field.IsImplicitlyDeclared || field.AssociatedSymbol is IPropertySymbol)
        && (!field.IsReadOnly || (field.Type.TypeKind == TypeKind.Class
            && field.Type.ContainingNamespace?.ToDisplayString()
                is "System.Collections.Generic" or "System.Collections.Concurrent"));

    private static Diagnostic Report(DiagnosticDescriptor rule, ISymbol symbol, string detail = "") =>
        Diagnostic.Create(rule, symbol.Locations.FirstOrDefault(one => one.IsInSource), symbol.Name, detail);

    public static DiagnosticDescriptor Rule(
        string id, string title, string message, DiagnosticSeverity severity = DiagnosticSeverity.Error) =>
        new(id, title, message, "Divvy", severity, isEnabledByDefault: true, helpLinkUri: HelpLink.Of(id));
}
