using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;

namespace Divvy.Entities.Generator;

/// <summary>Recognizes code that changes no object. Whatever it does not know counts as harmful.</summary>
internal static class HarmlessCode
{
    private static readonly string[] readingTypes = ["Enumerable", "Math", "MathF", "Task", "ValueTask"];

    private static readonly string[] readingMethods =
    [
        "Contains", "ContainsKey", "ContainsValue", "TryGetValue", "GetValueOrDefault", "IndexOf", "ToArray", "Peek",
        "TryPeek", "GetRange", "Find", "FindAll", "FindIndex", "Exists", "ConvertAll",
    ];

    private static readonly string[] changingVerbs =
        ["Add", "Remove", "Clear", "Insert", "Enqueue", "Dequeue", "Push", "Pop", "TryAdd", "Sort"];

    /// <summary>Whether an operation itself is harmless; its children are checked separately.</summary>
    public static bool IsHarmless(IOperation operation) => operation switch
    {
        IInvalidOperation or IMethodReferenceOperation or IEventReferenceOperation or IDynamicInvocationOperation
            or IDynamicMemberReferenceOperation or IDynamicIndexerAccessOperation or IDynamicObjectCreationOperation
            or IAddressOfOperation or IUsingOperation or IUsingDeclarationOperation
            or IInterpolatedStringHandlerCreationOperation or IDeconstructionAssignmentOperation => false,
        IVariableDeclaratorOperation declarator => !declarator.Symbol.IsRef,
        ICompoundAssignmentOperation compound => IsOwnVariable(compound.Target)
            && ReturnsNewValue(compound.OperatorMethod)
            && IsOfFramework(compound.InConversion.MethodSymbol) && IsOfFramework(compound.OutConversion.MethodSymbol),
        IAssignmentOperation assignment => IsOwnVariable(assignment.Target),
        IIncrementOrDecrementOperation step => IsOwnVariable(step.Target) && ReturnsNewValue(step.OperatorMethod),
        IArgumentOperation argument => argument.Parameter?.RefKind == RefKind.None || IsOwnVariable(argument.Value),
        IInvocationOperation call => OnlyReads(call.TargetMethod),
        IPropertyReferenceOperation property => IsPlain(property.Property),
        IObjectCreationOperation creation => IsPlain(creation.Constructor),
        IUnaryOperation unary => IsOfFramework(unary.OperatorMethod),
        IBinaryOperation binary => IsOfFramework(binary.OperatorMethod),
        IConversionOperation conversion => IsOfFramework(conversion.OperatorMethod),
        _ => true,
    };

    /// <summary>Whether a value of the type gives no access to a mutable object.</summary>
    public static bool IsSimple(ITypeSymbol? type) => type switch
    {
        INamedTypeSymbol { OriginalDefinition.SpecialType: SpecialType.System_Nullable_T } nullable =>
            IsSimple(nullable.TypeArguments[0]),
        { TypeKind: TypeKind.Enum } or { SpecialType: SpecialType.System_String } => true,
        { IsUnmanagedType: true, TypeKind: TypeKind.Struct } => IsOfFramework(type),
        _ => false,
    };

    /// <summary>Whether an expression is assigned to, or may be through a reference.</summary>
    public static bool IsWritten(IOperation operation) => operation.Parent switch
    {
        IAssignmentOperation assignment => assignment.Target == operation,
        IArgumentOperation argument => argument.Parameter?.RefKind != RefKind.None,
        IInvocationOperation call when call.Instance == operation => MayChangeItsStruct(call.TargetMethod),
        IIncrementOrDecrementOperation or ITupleOperation or IAddressOfOperation => true,
        _ => operation.Syntax.Parent is RefExpressionSyntax,
    };

    public static bool ChangesCollection(IMethodSymbol method) =>
        method.ContainingNamespace?.ToDisplayString() is "System.Collections.Generic" or "System.Collections.Concurrent"
        && changingVerbs.Any(verb => method.Name.StartsWith(verb, StringComparison.Ordinal));

    private static bool IsOwnVariable(IOperation target) => target
        is ILocalReferenceOperation { Local.IsRef: false } or IDiscardOperation
        or IDeclarationExpressionOperation { Expression: ILocalReferenceOperation }
        // A member of an object that is being created.
        or IMemberReferenceOperation
        {
            Instance: IInstanceReferenceOperation { ReferenceKind: InstanceReferenceKind.ImplicitReceiver },
            Parent.Parent.Parent: not IMemberInitializerOperation,
        };

    /// <summary>An operator that is not static changes the object that a variable refers to.</summary>
    private static bool ReturnsNewValue(IMethodSymbol? method) => method is null or { IsStatic: true }
        && IsOfFramework(method);

    private static bool OnlyReads(IMethodSymbol method) =>
        IsOfFramework(method) && !MayChangeItsStruct(method)
        && ((IsSimple(method.ContainingType) && !method.Parameters.Any(IsBuffer))
            || readingTypes.Contains(method.ContainingType.Name)
            || (method.ContainingType.TypeKind != TypeKind.Interface && readingMethods.Contains(method.Name)));

    /// <summary>As <c>Rectangle.Inflate</c> does.</summary>
    private static bool MayChangeItsStruct(IMethodSymbol method) =>
        method is { IsStatic: false, IsReadOnly: false, ReturnsVoid: true, MethodKind: MethodKind.Ordinary }
        && method.ContainingType is { TypeKind: TypeKind.Struct, IsReadOnly: false };

    private static bool IsBuffer(IParameterSymbol parameter) =>
        parameter.Type.Name == "Span" || (parameter.Type is IArrayTypeSymbol && !parameter.IsParams);

    /// <summary>Whether a property or constructor runs none of the application's code.</summary>
    private static bool IsPlain(ISymbol? member) => member switch
    {
        null => true,
        _ when IsOfFramework(member) || member.ContainingType.IsAnonymousType => true,
        _ when EntityClass.Is(member.ContainingType, "Divvy.Entities", "Entity") => true,
        IPropertySymbol { IsVirtual: false, IsAbstract: false, IsOverride: false } property => IsAutomatic(property),
        IMethodSymbol constructor => constructor.IsImplicitlyDeclared
            || constructor.DeclaringSyntaxReferences.FirstOrDefault()?.GetSyntax() is RecordDeclarationSyntax,
        _ => false,
    };

    private static bool IsAutomatic(IPropertySymbol property) =>
        property.DeclaringSyntaxReferences.FirstOrDefault()?.GetSyntax() switch
        {
            ParameterSyntax => true,
            PropertyDeclarationSyntax { AccessorList: { } list } =>
                list.Accessors.All(accessor => accessor.Body is null && accessor.ExpressionBody is null),
            _ => false,
        };

    private static bool IsOfFramework(ISymbol? symbol) =>
        symbol is null || symbol.ContainingNamespace?.ToDisplayString().Split('.')[0] == "System";
}
