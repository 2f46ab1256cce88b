using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Divvy.Entities.Generator;

/// <summary>Finds the endpoints whose result ASP.NET Core's request delegate generator cannot know, because no
/// generator sees what another one writes.</summary>
/// <remarks>The generated code then has syntax errors, so an analyzer would not run.</remarks>
internal static class EndpointRules
{
    /// <summary>The SDK allows this namespace for interceptors if that generator is on.</summary>
    private const string Interceptors = "Microsoft.AspNetCore.Http.Generated";

    private static readonly DiagnosticDescriptor unknownResult = EntityRules.Rule(
        "DIVVY013", "The endpoint must declare its return type",
        "ASP.NET Core's request delegate generator, which PublishTrimmed turns on, cannot see what '{0}' returns:"
            + " write the return type before the lambda's parameters, as in 'Task<int> (string id) => ...'",
        DiagnosticSeverity.Warning);

    public static void Register(IncrementalGeneratorInitializationContext context)
    {
        var problems = context.SyntaxProvider.CreateSyntaxProvider(static (node, _) => MayBeGenerated(node), Check);
        context.RegisterSourceOutput(problems, static (output, problem) =>
        {
            if (problem is not null)
                output.ReportDiagnostic(problem);
        });
    }

    private static bool MayBeGenerated(SyntaxNode node) =>
        node is ParenthesizedLambdaExpressionSyntax { ReturnType: null }
        && node.Parent?.Parent?.Parent is InvocationExpressionSyntax { Expression: MemberAccessExpressionSyntax map }
        && map.Name.Identifier.Text.StartsWith("Map", StringComparison.Ordinal)
        && node.SyntaxTree.Options.Features.Values.Any(value => value.Contains(Interceptors));

    private static Diagnostic? Check(GeneratorSyntaxContext context, CancellationToken cancellationToken)
    {
        var lambda = (ParenthesizedLambdaExpressionSyntax)context.Node;
        var model = context.SemanticModel;
        if (model.GetSymbolInfo(lambda, cancellationToken).Symbol is not IMethodSymbol handler)
            return null;
        if (!IsUnknown(handler.ReturnType))
            return null;
        var call = lambda.DescendantNodes().OfType<MemberAccessExpressionSyntax>().FirstOrDefault(IsNotGeneratedYet);
        return call is null ? null : Diagnostic.Create(unknownResult, lambda.ParameterList.GetLocation(), call.Name);

        bool IsNotGeneratedYet(MemberAccessExpressionSyntax member) =>
            model.GetTypeInfo(member.Expression, cancellationToken).Type is { } receiver
            && EntityClass.Is(receiver, EntityClass.Library, "EntityRef")
            && model.GetMemberGroup(member, cancellationToken).IsEmpty
            && model.GetSymbolInfo(member, cancellationToken).Symbol is null;
    }

    private static bool IsUnknown(ITypeSymbol type) =>
        type.TypeKind == TypeKind.Error || (type is INamedTypeSymbol named && named.TypeArguments.Any(IsUnknown));
}
