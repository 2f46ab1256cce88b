using System.Runtime.CompilerServices;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Divvy.Entities.Generator;

/// <summary>Finds the methods that code names on an <c>EntitySender</c> or as handlers. A generated method does not
/// bind here, so its receiver decides. If that does not bind either, every method with the name counts.</summary>
internal static class StoredMethods
{
    private const string Sender = "EntitySender";
    private const string Any = "";

    private static readonly ConditionalWeakTable<SyntaxTree, StrongBox<bool>> mentions = new();

    public static bool MayName(SimpleNameSyntax name) => name is IdentifierNameSyntax
        && ReceiverOf(name) is not null && (NamesHandlers(name) || MayReturnVoid(name));

    public static IEnumerable<string> Declare(SimpleNameSyntax name, SemanticModel model)
    {
        if (!MayName(name))
            return [];
        var receiver = ReceiverOf(name)!;
        var entity = StorageDeclarations.EntityAround(name, model);
        // Other code cannot get a sender, so it is not bound, which would take most of the time.
        if (entity is null && !IsInLambdaOf(receiver) && !MentionsSenders(name.SyntaxTree))
            return [];
        var type = model.GetTypeInfo(receiver).Type as INamedTypeSymbol;
        var isUnknown = type is { TypeKind: TypeKind.Error };
        var call = name.Parent!.Parent as InvocationExpressionSyntax;
        var takesHandlers = EntityClass.Is(type, EntityClass.Library, Sender, "PendingEffect")
            || (isUnknown && entity is not null);
        var handlers = NamesHandlers(name) && takesHandlers && call is not null ? HandlersIn(call, model) : [];
        var declared = handlers.Select(handler => Attribute(entity?.MetadataName ?? Any, handler));
        var stem = name.Identifier.ValueText;
        if (EntityClass.Is(type, EntityClass.Library, Sender))
            return declared.Concat(DeclareMessage(type!.TypeArguments[0], stem));
        return isUnknown && call is not null && !NamesHandlers(name) ? [Attribute(Any, stem)] : declared;
    }

    private static bool NamesHandlers(SimpleNameSyntax name) => name.Identifier.ValueText is "Then" or "OnFailure";

    /// <summary>Whether it is a call whose result is not used, or can be converted to a delegate.</summary>
    private static bool MayReturnVoid(SimpleNameSyntax name) => name.Parent!.Parent switch
    {
        InvocationExpressionSyntax call => call.Parent is ExpressionStatementSyntax or ArrowExpressionClauseSyntax
            or LambdaExpressionSyntax or ConditionalAccessExpressionSyntax or ForStatementSyntax,
        var user => user is not (MemberAccessExpressionSyntax or BinaryExpressionSyntax or LambdaExpressionSyntax),
    };

    private static ExpressionSyntax? ReceiverOf(SimpleNameSyntax name) => StorageDeclarations.AccessOf(name) switch
    {
        MemberAccessExpressionSyntax access => access.Expression,
        MemberBindingExpressionSyntax => name.Ancestors().OfType<ConditionalAccessExpressionSyntax>()
            .FirstOrDefault(access => access.WhenNotNull.Contains(name))?.Expression,
        _ => null,
    };

    /// <summary>Jobs, sources and batches pass a sender as the first parameter of a lambda.</summary>
    private static bool IsInLambdaOf(ExpressionSyntax receiver)
    {
        var first = receiver.GetFirstToken().ValueText;
        return receiver.Ancestors().OfType<LambdaExpressionSyntax>()
            .Select(lambda => lambda.DescendantNodes(node => node != lambda.Body).OfType<ParameterSyntax>())
            .Any(parameters => parameters.FirstOrDefault()?.Identifier.ValueText == first);
    }

    private static bool MentionsSenders(SyntaxTree file) => mentions.GetValue(file, static tree => new(
        tree.GetRoot().DescendantTokens().Any(token => token.ValueText is Sender or "PendingEffect"))).Value;

    /// <summary>A delegate in a variable can be that of any method.</summary>
    private static IEnumerable<string> HandlersIn(InvocationExpressionSyntax call, SemanticModel model) =>
        from argument in call.ArgumentList.Arguments.Select(one => one.Expression)
        where argument is not LiteralExpressionSyntax
        let methods = argument is SimpleNameSyntax or MemberAccessExpressionSyntax
            ? StorageDeclarations.MethodsOf(model.GetSymbolInfo(argument))
            : []
        select methods.FirstOrDefault()?.Name ?? Any;

    /// <summary>A message reaches a class by its stored name, and a timer reaches a class that derives from the type.
    /// </summary>
    private static IEnumerable<string> DeclareMessage(ITypeSymbol receiver, string stem)
    {
        if (receiver is not INamedTypeSymbol named || EntityClass.Of(named) is not { } entity)
            return [Attribute(Any, stem)];
        return from method in entity.Methods
               where EntityClass.StemOf(method) == stem
               from owner in new[] { entity.Name, named.MetadataName }
               select Attribute(owner, EntityClass.NameOf(method));
    }

    private static string Attribute(string owner, string method) =>
        $"{EntitySource.Library}.StoredMethod({EntitySource.Literal(owner)}, {EntitySource.Literal(method)})";
}
