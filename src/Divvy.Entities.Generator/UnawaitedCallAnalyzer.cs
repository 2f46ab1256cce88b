using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Divvy.Entities.Generator;

/// <summary>Finds the calls to entities whose task an entity drops, so that they can outlive its turn. It is an
/// analyzer, because those calls are generated methods, which a generator does not see.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class UnawaitedCallAnalyzer : DiagnosticAnalyzer
{
    private static readonly DiagnosticDescriptor notAwaited = EntityRules.Rule(
        "DIVVY011", "The call to an entity is not awaited",
        "'{0}' is not awaited on every path, so nobody sees its failure, and a crash can lose it: await it, or use"
            + " Send",
        DiagnosticSeverity.Warning);

    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(notAwaited);

    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterOperationAction(Check, OperationKind.Invocation);
    }

    private static void Check(OperationAnalysisContext context)
    {
        var call = (IInvocationOperation)context.Operation;
        if (CallsEntity(call.TargetMethod) && RunsInTurn(context.ContainingSymbol) && IsDropped(call))
            context.ReportDiagnostic(Diagnostic.Create(notAwaited, call.Syntax.GetLocation(), call.TargetMethod.Name));
    }

    /// <summary>The parameter's name tells a generated method from an extension of the application.</summary>
    internal static bool CallsEntity(IMethodSymbol method) =>
        method.Parameters.FirstOrDefault() is { Name: "__entity" } receiver
        && EntityClass.Is(receiver.Type, EntityClass.Library, "EntityRef");

    /// <summary>A static method can also be called where there is no turn.</summary>
    private static bool RunsInTurn(ISymbol member) =>
        member is IMethodSymbol { IsStatic: false, MethodKind: not MethodKind.Constructor }
        && member.Name is not ("Dispose" or "DisposeAsync")
        && EntityClass.Of(member.ContainingType) is { IsEffect: false };

    private static bool IsDropped(IOperation task) => task.Parent switch
    {
        IExpressionStatementOperation => true,
        ISimpleAssignmentOperation { Target: IDiscardOperation } => IsDropped(task.Parent),
        IConversionOperation { OperatorMethod: null } or IConditionalOperation => IsDropped(task.Parent),
        IConditionalAccessOperation access => access.WhenNotNull == task && IsDropped(access),
        IInvocationOperation { TargetMethod.Name: "ConfigureAwait" } => IsDropped(task.Parent),
        ISimpleAssignmentOperation { Target: ILocalReferenceOperation { Local.IsRef: false } target } assignment =>
            IsDropped(assignment) && new TaskVariable(target.Local, task).IsNeverRead,
        IVariableInitializerOperation { Parent: IVariableDeclaratorOperation variable } =>
            new TaskVariable(variable.Symbol, task).IsDroppedAfter(variable),
        _ => false,
    };
}
