using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Divvy.Entities.Generator;

/// <summary>Finds the collections whose types or names <see cref="StoredItems"/> cannot record, or whose former
/// member cannot be emptied.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class UnrecordedItemsAnalyzer : DiagnosticAnalyzer
{
    private const string Id = "DIVVY016";

    private static readonly DiagnosticDescriptor unrecorded = EntityRules.Rule(
        Id, "The type of a collection is not recorded",
        "This collection has the type parameter {0} of a method, so a change of its type could misread its items:"
            + " call {1} with the type itself",
        DiagnosticSeverity.Warning);

    private static readonly DiagnosticDescriptor unnamed = EntityRules.Rule(
        Id, "The name of a collection is not recorded",
        "The name of this collection comes from {0}, so renaming it would leave its items behind: pass a constant, or"
            + " begin it with one",
        DiagnosticSeverity.Warning);

    private static readonly DiagnosticDescriptor unmoved = EntityRules.Rule(
        Id, "The former items of a collection cannot be moved",
        "This collection must empty its former member, which it cannot do with a copy, an array or an immutable"
            + " collection: pass a List or a Dictionary of the state itself",
        DiagnosticSeverity.Warning);

    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(unrecorded, unnamed, unmoved);

    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterOperationAction(Check, OperationKind.Invocation);
    }

    private static void Check(OperationAnalysisContext context)
    {
        var call = (IInvocationOperation)context.Operation;
        var method = call.TargetMethod;
        if (method.Name is not ("GetList" or "GetDictionary")
            || !EntityClass.Is(method.ContainingType, EntityClass.Library, "Entity"))
            return;
        var place = call.Syntax.GetLocation();
        if (method.TypeArguments.SelectMany(ParametersOfMethodsIn).FirstOrDefault() is { } open)
            context.ReportDiagnostic(Diagnostic.Create(unrecorded, place, open.Name, method.Name));
        var name = call.Arguments.FirstOrDefault(argument => argument.Parameter?.Ordinal == 0)?.Value;
        if (name?.DescendantsAndSelf().Select(FindNameInCode).FirstOrDefault(one => one is not null) is { } source)
            context.ReportDiagnostic(Diagnostic.Create(unnamed, place, source.Name));
        else if (name is not null && !StoredItems.HasConstantPart(name.Syntax, call.SemanticModel!))
            context.ReportDiagnostic(Diagnostic.Create(unnamed, place, name.Syntax));
        if (call.Arguments.Any(argument => argument.Parameter?.Ordinal == 1 && CannotBeEmptied(argument.Value)))
            context.ReportDiagnostic(Diagnostic.Create(unmoved, place));
    }

    private static bool CannotBeEmptied(IOperation former) => former switch
    {
        IConversionOperation conversion => CannotBeEmptied(conversion.Operand),
        IInvocationOperation call => call.TargetMethod.ContainingType is { Name: "Enumerable" },
        IObjectCreationOperation or ICollectionExpressionOperation or { Type: IArrayTypeSymbol } => true,
        _ => former.Type?.ContainingNamespace?.ToString() == "System.Collections.Immutable",
    };

    /// <summary>A symbol whose text is written in the code, although it is no constant string.</summary>
    private static ISymbol? FindNameInCode(IOperation part) => part switch
    {
        { Parent: INameOfOperation } => null,
        IFieldReferenceOperation { Field: { IsStatic: true, IsReadOnly: true } field }
            when field.Type.SpecialType == SpecialType.System_String => field,
        IFieldReferenceOperation
        {
            Field: { ContainingType.TypeKind: TypeKind.Enum } member,
            Parent: IInterpolationOperation or IInvocationOperation,
        } => member,
        IFieldReferenceOperation { Field: { IsConst: true } number, Parent: IInterpolationOperation }
            when number.Type.SpecialType != SpecialType.System_String => number,
        IParameterReferenceOperation { Parameter: var parameter }
            when parameter.GetAttributes().Any(one => one.AttributeClass?.Name == "CallerMemberNameAttribute") =>
            parameter,
        _ => null,
    };

    private static IEnumerable<ITypeSymbol> ParametersOfMethodsIn(ITypeSymbol type) => type switch
    {
        ITypeParameterSymbol { DeclaringMethod: not null } => [type],
        IArrayTypeSymbol array => ParametersOfMethodsIn(array.ElementType),
        INamedTypeSymbol named => TypeSource.ArgumentsOf(named).SelectMany(ParametersOfMethodsIn),
        _ => [],
    };
}
