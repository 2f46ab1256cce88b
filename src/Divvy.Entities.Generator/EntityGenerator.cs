using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Divvy.Entities.Generator;

/// <summary>Generates the typed references and the dispatch of each class of entities or effects, and reports its
/// mistakes.</summary>
[Generator(LanguageNames.CSharp)]
public sealed class EntityGenerator : IIncrementalGenerator
{
    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        var outputs = context.SyntaxProvider.CreateSyntaxProvider(
            static (node, _) => MayBeEntity(node), Generate);
        context.RegisterSourceOutput(outputs, static (output, result) =>
        {
            foreach (var diagnostic in result.Problems)
                output.ReportDiagnostic(diagnostic);
            if (result.Source is not null)
                output.AddSource(result.File, result.Source);
        });
        StorageDeclarations.Register(context);
        EndpointRules.Register(context);
    }

    private static bool MayBeEntity(SyntaxNode node) =>
        node is ClassDeclarationSyntax { BaseList: not null } or InterfaceDeclarationSyntax { BaseList: not null };

    private static (string File, string? Source, ImmutableArray<Diagnostic> Problems) Generate(
        GeneratorSyntaxContext context, CancellationToken cancellationToken)
    {
        if (context.SemanticModel.GetDeclaredSymbol((TypeDeclarationSyntax)context.Node, cancellationToken)
                is not (({ IsAbstract: false } or { TypeKind: TypeKind.Interface, Arity: 0 }) and { } type)
            || EntityClass.Of(type) is not { } entity
            // A partial class is generated once.
            || context.Node != type.DeclaringSyntaxReferences.Select(part => part.GetSyntax(cancellationToken))
                .First(MayBeEntity))
            return ("", null, ImmutableArray<Diagnostic>.Empty);
        var uses = new StateUse(context.SemanticModel, cancellationToken);
        var problems = EntityRules.Check(entity, uses).ToImmutableArray();
        var isValid = problems.All(problem => problem.Severity != DiagnosticSeverity.Error);
        var file = $"{type.ToDisplayString().Replace("@", "")}.g.cs";
        return (file, isValid ? EntitySource.Write(entity, uses) : null, problems);
    }
}
