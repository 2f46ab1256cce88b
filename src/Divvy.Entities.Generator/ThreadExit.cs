using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Divvy.Entities.Generator;

/// <summary>The way in which code has left the synchronization context of its turn.</summary>
/// <param name="place">Where the code is, as a part of a message.</param>
/// <param name="remedy">What to do instead.</param>
internal sealed class ThreadExit(string place, string remedy)
{
    private const string Tasks = "System.Threading.Tasks";
    private const string ReturnResult = "return a result, and make the change afterwards";
    private const string UseSchedule = "use Schedule, which runs a turn of its own";

    public string Place => place;

    public string Remedy => remedy;

    /// <summary>Null: the operation runs in the turn's context, or its code is sequential.</summary>
    public static ThreadExit? Before(IOperation operation)
    {
        for (var outer = operation.Parent; outer is not null; outer = outer.Parent)
        {
            if (outer is IDelegateCreationOperation && OfDelegate(outer) is { } exit)
                return exit;
            if (Branches.HasLeftContext(outer, operation))
                return new("after ConfigureAwait(false) in a concurrent branch", "remove ConfigureAwait(false)");
        }

        return null;
    }

    /// <summary>Whether a method belongs neither to the project nor to Divvy. A generated call of an entity is Divvy's.
    /// </summary>
    public static bool IsOfLibrary(IMethodSymbol method) =>
        method.OriginalDefinition.DeclaringSyntaxReferences.IsEmpty
        && method.MethodKind != MethodKind.DelegateInvoke
        && method.ContainingNamespace.ToDisplayString() != EntityClass.Library
        && !UnawaitedCallAnalyzer.CallsEntity(method);

    private static ThreadExit? OfDelegate(IOperation function) =>
        LocalUses.Of(function).Select(OfUse).FirstOrDefault(exit => exit is not null);

    private static ThreadExit? OfUse(IOperation function) => function.Parent switch
    {
        IConversionOperation or IDelegateCreationOperation or IArgumentOperation => OfUse(function.Parent),
        IArrayInitializerOperation or IArrayCreationOperation or ICollectionExpressionOperation =>
            OfUse(function.Parent),
        IInvocationOperation call when function is IArgumentOperation => OfCall(call),
        IObjectCreationOperation creation => OfCreation(creation.Type),
        IEventAssignmentOperation { Adds: true, EventReference: IEventReferenceOperation target }
            when EntityClass.Is(target.Event.ContainingType, "System.Timers", "Timer") => OfTimer(),
        _ => null,
    };

    private static ThreadExit? OfCall(IInvocationOperation call)
    {
        var method = call.TargetMethod;
        var type = method.ContainingType;
        if (method.Name == "CreateTimer" && EntityClass.Is(type, "System", "TimeProvider"))
            return OfTimer();
        var leaves = EntityClass.Is(type, Tasks, "Parallel")
            || EntityClass.Is(type, "System.Linq", "ParallelEnumerable")
            || EntityClass.Is(type, "System.Threading", "ThreadPool")
            || (EntityClass.Is(type, Tasks, "Task", "TaskFactory") && UsesThreadPool(call));
        // A library that awaits with ConfigureAwait(false), as retry policies do, calls the delegate on the pool.
        leaves |= IsOfLibrary(method) && Branches.IsTask(method.ReturnType) && !Branches.IsTask(type)
            && type.Name != "TaskFactory" && Branches.IsConcurrent(call);
        return leaves ? new($"in a delegate of {type.Name}.{method.Name}", ReturnResult) : null;
    }

    private static ThreadExit? OfCreation(ITypeSymbol? type)
    {
        if (EntityClass.Is(type, "System.Threading", "Timer"))
            return OfTimer();
        return EntityClass.Is(type, "System.Threading", "Thread") ? new("in a new Thread", ReturnResult) : null;
    }

    private static ThreadExit OfTimer() => new("in the callback of a timer", UseSchedule);

    /// <summary>Any scheduler but the default one might be that of the turn's context.</summary>
    private static bool UsesThreadPool(IInvocationOperation call)
    {
        var scheduler = call.Arguments.FirstOrDefault(one => one.Parameter?.Type.Name == "TaskScheduler");
        return scheduler is null || scheduler.Value is IPropertyReferenceOperation { Property.Name: "Default" };
    }
}
