using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Divvy.Entities.Generator;

/// <summary>Finds the collections whose types <see cref="StoredItems"/> cannot record.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class UnrecordedItemsAnalyzer : DiagnosticAnalyzer
{
    private static readonly DiagnosticDescriptor unrecorded = EntityRules.Rule(
        "DIVVY016", "The type of a collection is not recorded",
        "This collection has the type parameter {0} of a method, so a change of its type could misread its items:"
            + " call {1} with the type itself",
        DiagnosticSeverity.Warning);

    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(unrecorded);

    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterOperationAction(Check, OperationKind.Invocation);
    }

    private static void Check(OperationAnalysisContext context)
    {
        var method = ((IInvocationOperation)context.Operation).TargetMethod;
        if (method.Name is not ("GetList" or "GetDictionary")
            || !EntityClass.Is(method.ContainingType, EntityClass.Library, "Entity"))
            return;
        if (method.TypeArguments.SelectMany(ParametersOfMethodsIn).FirstOrDefault() is not { } open)
            return;
        var place = context.Operation.Syntax.GetLocation();
        context.ReportDiagnostic(Diagnostic.Create(unrecorded, place, open.Name, method.Name));
    }

    private static IEnumerable<ITypeSymbol> ParametersOfMethodsIn(ITypeSymbol type) => type switch
    {
        ITypeParameterSymbol { DeclaringMethod: not null } => [type],
        IArrayTypeSymbol array => ParametersOfMethodsIn(array.ElementType),
        INamedTypeSymbol named => TypeSource.ArgumentsOf(named).SelectMany(ParametersOfMethodsIn),
        _ => [],
    };
}
