using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Divvy.Entities.Generator;

/// <summary>Recognizes a <c>NewId()</c> that concurrent branches reach in an order which no journal records.</summary>
internal static class IdentifierOrder
{
    public static bool IsNewId(IMethodSymbol method) =>
        method.Name == "NewId" && EntityClass.Is(method.ContainingType, EntityClass.Library, "Entity", "EntityClient");

    /// <summary>The method of a library that a branch can await before the operation; null: there is none.</summary>
    public static IMethodSymbol? FindWaitBefore(IOperation operation)
    {
        if (operation is not IInvocationOperation call || !IsNewId(call.TargetMethod))
            return null;
        return Branches.FindBefore(operation, one => AwaitedLibraryMethod(one) is not null) is { } wait
            ? AwaitedLibraryMethod(wait)
            : null;
    }

    private static IMethodSymbol? AwaitedLibraryMethod(IOperation operation)
    {
        var task = (operation as IAwaitOperation)?.Operation;
        while (task is IInvocationOperation { TargetMethod.Name: "ConfigureAwait" or "AsTask" or "WaitAsync" } outer
            && Branches.IsTask(outer.Instance?.Type))
        {
            task = outer.Instance;
        }

        if (task is not IInvocationOperation { TargetMethod: var method } || !ThreadExit.IsOfLibrary(method))
            return null;
        // The other methods of tasks wait only for what they get.
        return Branches.IsTask(method.ContainingType) && method.Name is not ("Delay" or "Run") ? null : method;
    }
}
