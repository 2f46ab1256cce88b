using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Divvy.Entities.Generator;

/// <summary>Decides whether the task in a local variable is certainly dropped on some path without an exception.
/// </summary>
/// <remarks>A control flow graph has paths that never run, such as the one that skips both <c>if (a) await task;</c>
/// and <c>if (!a) await task;</c>. So this class follows the statements after the declaration, and gives up where the
/// result would depend on how two conditions relate. Any read of the variable counts as a use.</remarks>
internal sealed class TaskVariable
{
    private readonly IOperation body;
    private readonly int start;
    private readonly List<ILocalReferenceOperation> reads;

    public TaskVariable(ILocalSymbol variable, IOperation task)
    {
        body = AncestorsOf(task).Last();
        start = task.Syntax.SpanStart;
        reads =
        [
            .. body.Descendants().OfType<ILocalReferenceOperation>()
                .Where(one => SymbolEqualityComparer.Default.Equals(one.Local, variable))
                .Where(one => (one.Parent as ISimpleAssignmentOperation)?.Target != one),
        ];
    }

    /// <summary>What a statement does with a task that is still unused. Of two branches, the higher value counts.
    /// </summary>
    private enum Flow
    {
        /// <summary>It uses the task or throws, or nothing is certain.</summary>
        Ends,

        /// <summary>The next statement can be reached without a use.</summary>
        Continues,

        /// <summary>It can leave the variable's scope without a use.</summary>
        Drops,
    }

    public bool IsNeverRead => reads.Count == 0;

    public bool IsDroppedAfter(IVariableDeclaratorOperation variable)
    {
        if (variable.Parent?.Parent is not { Parent: IBlockOperation scope } declaration)
            return false;
        var isCaptured = reads.Any(read => AncestorsOf(read).TakeWhile(one => one != scope).Any(IsFunction));
        if (isCaptured || body.Descendants().Any(one => one is IBranchOperation { BranchKind: BranchKind.GoTo }))
            return false;
        return Follow(scope.Operations.SkipWhile(one => one != declaration)) != Flow.Ends;
    }

    private static IEnumerable<IOperation> AncestorsOf(IOperation operation)
    {
        for (var current = operation.Parent; current is not null; current = current.Parent)
            yield return current;
    }

    private static bool IsFunction(IOperation operation) =>
        operation is IAnonymousFunctionOperation or ILocalFunctionOperation;

    /// <summary>Helpers such as <c>ThrowIfNull</c> have no attribute, and are known by their names.</summary>
    private static bool MayThrow(IOperation operation) => operation is IThrowOperation
        || (operation is IInvocationOperation { TargetMethod: var method }
            && (NeverReturns(method) || method.Name.StartsWith("Throw", StringComparison.Ordinal)));

    private static bool NeverReturns(IMethodSymbol method) =>
        method.GetAttributes().Any(one => one.AttributeClass?.Name == "DoesNotReturnAttribute");

    private bool IsReadIn(IOperation operation) => reads.Any(read => operation.Syntax.Span.Contains(read.Syntax.Span));

    private Flow Follow(IEnumerable<IOperation> statements) =>
        statements.Select(Follow).Where(flow => flow != Flow.Continues).DefaultIfEmpty(Flow.Continues).First();

    private Flow Follow(IOperation? statement) => statement switch
    {
        null or ILocalFunctionOperation => Flow.Continues,
        IBlockOperation block => Follow(block.Operations),
        IConditionalOperation choice when !IsReadIn(choice.Condition) => FollowBranches(choice),
        IReturnOperation { IsImplicit: true } => Flow.Drops,
        _ when IsReadIn(statement) => Flow.Ends,
        IThrowOperation => Flow.Ends,
        IExpressionStatementOperation { Operation: IInvocationOperation call } when NeverReturns(call.TargetMethod) =>
            Flow.Ends,
        IReturnOperation { ReturnedValue: IInvocationOperation call } when NeverReturns(call.TargetMethod) => Flow.Ends,
        IReturnOperation { Kind: not OperationKind.YieldReturn } => Flow.Drops,
        IBranchOperation jump => jump.GetCorrespondingOperation()?.Syntax.SpanStart < start ? Flow.Drops : Flow.Ends,
        ITryOperation attempt => Follow(attempt.Body),
        IUsingOperation use => Follow(use.Body),
        ILockOperation locked => Follow(locked.Body),
        ILoopOperation loop when Follow(loop.Body) == Flow.Drops => Flow.Drops,
        ISwitchOperation choice when choice.Cases.Any(one => Follow(one.Body) == Flow.Drops) => Flow.Drops,
        ILoopOperation or ISwitchOperation
            when !statement.SemanticModel!.AnalyzeControlFlow(statement.Syntax).EndPointIsReachable => Flow.Ends,
        _ => Flow.Continues,
    };

    private Flow FollowBranches(IConditionalOperation choice)
    {
        if (choice.Condition.ConstantValue.Value is bool isTrue)
            return Follow(isTrue ? choice.WhenTrue : choice.WhenFalse);
        // The conditions of a chain can cover every case, so its missing else may never be taken.
        var endsChain = choice.WhenFalse is null && (choice.Parent as IConditionalOperation)?.WhenFalse == choice;
        var otherwise = endsChain ? Flow.Ends : Follow(choice.WhenFalse);
        var flow = new[] { Follow(choice.WhenTrue), otherwise }.Max();
        return flow == Flow.Continues && IsReadIn(choice) && HasOtherEnd(choice) ? Flow.Ends : flow;
    }

    /// <summary>Whether other code may use the task, or throw, in just the cases in which a statement skips it.
    /// </summary>
    private bool HasOtherEnd(IOperation statement) => body.Descendants().Where(MayThrow).Concat(reads)
        .Any(one => !statement.Syntax.Span.Contains(one.Syntax.Span));
}
