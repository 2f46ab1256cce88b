using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Divvy.Entities.Generator;

/// <summary>Follows values through the local variables and local functions of one method.</summary>
internal static class LocalUses
{
    /// <summary>Where a value is used: at the references to the variable that it initializes, or else in place.
    /// </summary>
    public static IEnumerable<IOperation> Of(IOperation value) =>
        value.Parent is IVariableInitializerOperation { Parent: IVariableDeclaratorOperation variable }
            ? ReferencesTo(variable.Symbol, value)
            : [value];

    /// <summary>The calls of a local function, and the delegates that are made of it.</summary>
    public static IEnumerable<IOperation> OfFunction(ILocalFunctionOperation function) =>
        ReferencesTo(function.Symbol, function);

    /// <summary>The only value that a variable ever has; null: it is assigned later, or has no initializer.</summary>
    public static IOperation? ValueOf(ILocalReferenceOperation variable)
    {
        if (ReferencesTo(variable.Local, variable).Any(HarmlessCode.IsWritten))
            return null;
        var declarator = RootOf(variable).Descendants().OfType<IVariableDeclaratorOperation>()
            .FirstOrDefault(one => SymbolEqualityComparer.Default.Equals(one.Symbol, variable.Local));
        return declarator?.Initializer?.Value;
    }

    private static IEnumerable<IOperation> ReferencesTo(ISymbol symbol, IOperation near) =>
        RootOf(near).Descendants().Where(one => SymbolEqualityComparer.Default.Equals(SymbolOf(one), symbol));

    private static ISymbol? SymbolOf(IOperation operation) => operation switch
    {
        ILocalReferenceOperation variable => variable.Local,
        IInvocationOperation call => call.TargetMethod.OriginalDefinition,
        IMethodReferenceOperation group => group.Method.OriginalDefinition,
        _ => null,
    };

    private static IOperation RootOf(IOperation operation) => operation.Parent is { } outer ? RootOf(outer) : operation;
}
