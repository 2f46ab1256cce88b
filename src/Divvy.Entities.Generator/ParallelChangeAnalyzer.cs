using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Divvy.Entities.Generator;

/// <summary>Finds the changes of an entity in code that has left its turn's synchronization context. Only that context
/// keeps the pieces of a turn from running in parallel. Also finds identifiers that depend on a race of branches.
/// </summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class ParallelChangeAnalyzer : DiagnosticAnalyzer
{
    private static readonly DiagnosticDescriptor parallelChange = EntityRules.Rule(
        "DIVVY014", "The entity is changed outside of its turn's thread",
        "This changes the entity {0}, so it can run in parallel with other code of the turn, and changes can be lost:"
            + " {1}",
        DiagnosticSeverity.Warning);

    private static readonly DiagnosticDescriptor identifierOrder = EntityRules.Rule(
        "DIVVY015", "Concurrent branches take their identifiers in any order",
        "This branch calls NewId after it has awaited {0}, so another run can give it the identifier of another branch,"
            + " and is then stopped: call NewId before the first await",
        DiagnosticSeverity.Warning);

    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(parallelChange, identifierOrder);

    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterOperationBlockAction(Check);
        context.RegisterOperationAction(CheckIdentifier, OperationKind.Invocation);
    }

    /// <summary>It also applies outside of entities, where the handlers of keyed requests run again.</summary>
    private static void CheckIdentifier(OperationAnalysisContext context)
    {
        if (IdentifierOrder.FindWaitBefore(context.Operation) is not { } wait)
            return;
        var name = $"{wait.ContainingType.Name}.{wait.Name}";
        context.ReportDiagnostic(Diagnostic.Create(identifierOrder, context.Operation.Syntax.GetLocation(), name));
    }

    private static void Check(OperationBlockAnalysisContext context)
    {
        if (context.OwningSymbol is not { IsStatic: false, ContainingType: { } type })
            return;
        if (EntityClass.Of(type) is not { IsEffect: false })
            return;
        foreach (var block in context.OperationBlocks)
        {
            var changes = new ChangeFinder(new(block.SemanticModel!, context.CancellationToken));
            foreach (var diagnostic in Find(block, changes))
                context.ReportDiagnostic(diagnostic);
        }
    }

    private static IEnumerable<Diagnostic> Find(IOperation block, ChangeFinder changes)
    {
        Location? reported = null;
        foreach (var operation in block.Descendants())
        {
            if (reported?.SourceSpan.Contains(operation.Syntax.Span) == true || !ChangeFinder.MayChange(operation))
                continue;
            if (ThreadExit.Before(operation) is not { } exit || !changes.IsChange(operation))
                continue;
            reported = operation.Syntax.GetLocation();
            yield return Diagnostic.Create(parallelChange, reported, exit.Place, exit.Remedy);
        }
    }
}
