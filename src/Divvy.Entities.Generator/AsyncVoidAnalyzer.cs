using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Divvy.Entities.Generator;

/// <summary>Finds <c>async void</c> functions in the classes that Divvy runs. .NET throws their exceptions on the
/// thread pool, where nothing can catch them.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class AsyncVoidAnalyzer : DiagnosticAnalyzer
{
    private static readonly DiagnosticDescriptor asyncVoid = EntityRules.Rule(
        "DIVVY012", "The function is async void",
        "This function is async void, so nothing awaits it, and its exception ends the process: return a Task and"
            + " await it",
        DiagnosticSeverity.Warning);

    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(asyncVoid);

    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterOperationAction(
            Check, OperationKind.AnonymousFunction, OperationKind.LocalFunction, OperationKind.MethodBody);
    }

    private static void Check(OperationAnalysisContext context)
    {
        var function = context.Operation switch
        {
            IAnonymousFunctionOperation lambda => lambda.Symbol,
            ILocalFunctionOperation local => local.Symbol,
            _ => context.ContainingSymbol as IMethodSymbol,
        };
        if (function is not { IsAsync: true, ReturnsVoid: true })
            return;
        if (IsRunByDivvy(function.ContainingType) || IsPassedToDivvy(context.Operation))
            context.ReportDiagnostic(Diagnostic.Create(asyncVoid, function.Locations[0]));
    }

    private static bool IsRunByDivvy(INamedTypeSymbol type) =>
        EntityClass.Of(type) is not null || type.AllInterfaces.Any(IsOfDivvy);

    private static bool IsPassedToDivvy(IOperation function) => function.Parent?.Parent switch
    {
        IArgumentOperation argument => IsOfDivvy(argument.Parameter),
        IAssignmentOperation { Target: IMemberReferenceOperation target } => IsOfDivvy(target.Member),
        IEventAssignmentOperation { EventReference: IMemberReferenceOperation target } => IsOfDivvy(target.Member),
        _ => false,
    };

    private static bool IsOfDivvy(ISymbol? symbol) => symbol?.ContainingAssembly?.Name
        is "Divvy.Client" or "Divvy.Entities" or "Divvy.Kinesis" or "Divvy.Node" or "Divvy.Streams";
}
