using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Divvy.Entities.Generator;

/// <summary>Recognizes the operations that change an entity. It knows more of them than <see cref="StateUse"/>: it
/// follows local variables, and calls to the methods of the entity and of its state.</summary>
internal sealed class ChangeFinder(StateUse uses)
{
    private static readonly string[] collections = ["EntityItems", "EntityDictionary", "EntityList"];

    private static readonly string[] collectionChanges =
        ["SetAsync", "AddAsync", "RemoveAsync", "RemoveFirstAsync", "ClearAsync"];

    /// <summary>A quick test, which is true for every change.</summary>
    public static bool MayChange(IOperation operation) => operation
        is IAssignmentOperation or IIncrementOrDecrementOperation or IInvocationOperation or IMethodReferenceOperation;

    public bool IsChange(IOperation operation) => IsChange(operation, new(SymbolEqualityComparer.Default));

    private static bool IsStored(IOperation? value) => value switch
    {
        _ when StateUse.IsState(value) => true,
        ITupleOperation tuple => tuple.Elements.Any(IsStoredTarget),
        IMemberReferenceOperation member => IsStored(member.Instance),
        IArrayElementReferenceOperation element => IsStored(element.ArrayReference),
        IConditionalAccessInstanceOperation => IsStored(AccessOf(value).Operation),
        ILocalReferenceOperation { Type.IsReferenceType: true } alias => IsStoredAlias(alias),
        // Only the methods of the entity and of its state are followed, so any other class is a part of the state.
        IInstanceReferenceOperation { ReferenceKind: InstanceReferenceKind.ContainingTypeInstance } self =>
            self.Type is INamedTypeSymbol type && !IsEntity(type),
        _ => false,
    };

    private static bool IsEntity(INamedTypeSymbol type) =>
        EntityClass.Of(type) is not null || EntityClass.Is(type, EntityClass.Library, "Entity");

    /// <summary>The comparison ends the search in code that does not compile, such as <c>Node a = a.Next</c>.</summary>
    private static bool IsStoredAlias(ILocalReferenceOperation alias) =>
        LocalUses.ValueOf(alias) is { } value && value.Syntax.Span.End <= alias.Syntax.SpanStart && IsStored(value);

    /// <summary>An assignment to an alias changes only the variable.</summary>
    private static bool IsStoredTarget(IOperation target) => target is not ILocalReferenceOperation && IsStored(target);

    private static IConditionalAccessOperation AccessOf(IOperation inner) =>
        inner.Parent is IConditionalAccessOperation access && access.WhenNotNull == inner
            ? access
            : AccessOf(inner.Parent!);

    private static bool PassesStateByReference(IInvocationOperation call) =>
        call.Arguments.Any(one => one.Parameter?.RefKind is RefKind.Ref or RefKind.Out && IsStoredTarget(one.Value));

    private bool IsChange(IOperation operation, HashSet<ISymbol> seen) => operation switch
    {
        _ when StateUse.IsChange(operation) => true,
        IAssignmentOperation assignment => IsStoredTarget(assignment.Target),
        IIncrementOrDecrementOperation step => IsStoredTarget(step.Target),
        IInvocationOperation call => PassesStateByReference(call) || Changes(call.TargetMethod, call.Instance, seen),
        IMethodReferenceOperation group => Changes(group.Method, group.Instance, seen),
        _ => false,
    };

    private bool Changes(IMethodSymbol method, IOperation? receiver, HashSet<ISymbol> seen)
    {
        if (EntityClass.Is(method.ContainingType, EntityClass.Library, collections))
            return collectionChanges.Contains(method.Name);
        // Parallel code would get its identifiers in another order in each run.
        if (IdentifierOrder.IsNewId(method))
            return true;
        var isOfState = IsStored(receiver);
        if (isOfState && HarmlessCode.ChangesCollection(method))
            return true;
        var isOwn = method.MethodKind == MethodKind.LocalFunction
            || receiver is IInstanceReferenceOperation { ReferenceKind: InstanceReferenceKind.ContainingTypeInstance };
        if (!(isOwn || isOfState) || !seen.Add(method.OriginalDefinition))
            return false;
        return uses.BodyOf(method.OriginalDefinition)?.Descendants().Any(one => IsChange(one, seen)) == true;
    }
}
