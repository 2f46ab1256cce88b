using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Divvy.Entities.Generator;

/// <summary>Recognizes the concurrent branches of a method: the async lambdas and local functions whose task is not
/// awaited at once.</summary>
internal static class Branches
{
    /// <summary>The value of <c>ConfigureAwaitOptions.ContinueOnCapturedContext</c>.</summary>
    private const int CapturedContext = 1;

    /// <summary>Whether <paramref name="function"/> is a branch in which <paramref name="operation"/> can follow an
    /// await with <c>ConfigureAwait(false)</c>.</summary>
    public static bool HasLeftContext(IOperation function, IOperation operation) =>
        FindBefore(function, operation, LeavesContext) is not null;

    /// <summary>A matching operation of a branch that <paramref name="operation"/> can follow; null: there is none.
    /// </summary>
    public static IOperation? FindBefore(IOperation operation, Func<IOperation, bool> matches) => Ancestors(operation)
        .Select(outer => FindBefore(outer, operation, matches))
        .FirstOrDefault(found => found is not null);

    /// <summary>Whether the task of a call can run beside other code of its method.</summary>
    public static bool IsConcurrent(IInvocationOperation call) => IsConcurrentUse(call, []);

    public static bool IsTask(ITypeSymbol? type) => EntityClass.Is(type, "System.Threading.Tasks", "Task", "ValueTask");

    private static IOperation? FindBefore(IOperation function, IOperation operation, Func<IOperation, bool> matches)
    {
        if (!IsFunction(function))
            return null;
        var own = function.Descendants().Where(one => matches(one) && FunctionOf(one) == function);
        var found = own.FirstOrDefault(one => CanFollow(operation, one));
        return found is not null && IsConcurrent(function, []) ? found : null;
    }

    private static bool IsFunction(IOperation operation) =>
        operation is IAnonymousFunctionOperation or ILocalFunctionOperation;

    private static IOperation? FunctionOf(IOperation operation) => Ancestors(operation).FirstOrDefault(IsFunction);

    private static IEnumerable<IOperation> Ancestors(IOperation operation)
    {
        for (var outer = operation.Parent; outer is not null; outer = outer.Parent)
            yield return outer;
    }

    private static bool LeavesContext(IOperation operation)
    {
        if (operation is not IInvocationOperation { TargetMethod.Name: "ConfigureAwait" } call)
            return false;
        var user = call.Parent is IConversionOperation ? call.Parent.Parent : call.Parent;
        if (user is not (IAwaitOperation or IForEachLoopOperation))
            return false;
        var setting = call.Arguments.LastOrDefault()?.Value.ConstantValue.Value;
        return setting is false || (setting is int options && (options & CapturedContext) == 0);
    }

    /// <summary>An assignment ends after the await in its value, and a loop leads back to its start.</summary>
    private static bool CanFollow(IOperation operation, IOperation exit)
    {
        var span = operation.Syntax.Span;
        if (exit.Syntax.Span.End <= span.End)
            return true;
        var loops = Ancestors(exit).TakeWhile(outer => !IsFunction(outer)).OfType<ILoopOperation>();
        return loops.Any(loop => loop.Body.Syntax.Span.Contains(span));
    }

    private static bool IsConcurrent(IOperation function, HashSet<IOperation> seen)
    {
        if (!seen.Add(function))
            return false;
        var uses = function is ILocalFunctionOperation local
            ? LocalUses.OfFunction(local)
            : LocalUses.Of(function.Parent!);
        return uses.Any(use => IsConcurrentUse(use, seen));
    }

    private static bool IsConcurrentUse(IOperation use, HashSet<IOperation> seen) =>
        !IsAwaited(use) || (FunctionOf(use) is { } caller && IsConcurrent(caller, seen));

    /// <summary>A delegate also counts if the call that takes it is awaited, as that of a retry policy is.</summary>
    private static bool IsAwaited(IOperation use)
    {
        var task = use is IInvocationOperation ? use : CallOf(use);
        if (task?.Parent is IInvocationOperation { TargetMethod.Name: "ConfigureAwait" })
            task = task.Parent;
        // The task that a function returns is that of its caller.
        return task?.Parent is IAwaitOperation || (task?.Parent is IReturnOperation && IsTask(task.Type));
    }

    /// <summary>The call that invokes or takes a delegate; null: there is none.</summary>
    private static IOperation? CallOf(IOperation function) => function.Parent switch
    {
        IDelegateCreationOperation or IConversionOperation or IArgumentOperation => CallOf(function.Parent),
        IInvocationOperation call => call,
        _ => null,
    };
}
