using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Divvy.Tidy.Tests;

/// <summary>Some members of .NET run the application's code and throw what it throws. The libraries use their counterparts in
/// eng/Exceptions (E27 in docs/design/containment.md).</summary>
public sealed class ExceptionTests
{
    /// <summary>Code whose tokens or measurements can reach the application.</summary>
    private static readonly string[] areas = ["Client", "Entities", "Gateway", "Kinesis", "Streams", "Node/Life", "Ownership/Telemetry"];

    private static readonly MetadataReference[] references =
    [
        MetadataReference.CreateFromFile(typeof(object).Assembly.Location),
        MetadataReference.CreateFromFile(System.Reflection.Assembly.Load("System.Runtime").Location),
        MetadataReference.CreateFromFile(typeof(System.Diagnostics.Activity).Assembly.Location),
    ];

    [Fact]
    public void Libraries_UseNoMemberThatThrowsForTheApplication()
    {
        var files = Repository.Sources.Where(file => areas.Any(area => file.Path.StartsWith($"src/Divvy.{area}/", StringComparison.Ordinal)));
        FindUses([.. files.Select(file => file.Syntax.SyntaxTree)]).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("CancellationTokenSource b = new(TimeSpan.Zero, TimeProvider.System);", 1)]
    [InlineData("var b = new CancellationTokenSource(); b.Cancel(); b?.CancelAsync(); b.CancelAfter(1); Action c = b.Cancel;", 4)]
    [InlineData("void M(Exception b, FormatException c) => _ = b.Message + c.Message;", 1)]
    [InlineData("void M(System.Diagnostics.Metrics.Counter<long> b) => b.Add(1);", 1)]
    [InlineData("void M(System.Diagnostics.ActivitySource b) { using var c = b.StartActivity(); c.Dispose(); }", 3)]
    public void FindUses_InAnExample_FindsThem(string code, int count) => FindUses([CSharpSyntaxTree.ParseText(code)]).Count().ShouldBe(count);

    private static IEnumerable<string> FindUses(SyntaxTree[] trees)
    {
        var usings = CSharpSyntaxTree.ParseText(
            "global using System; global using System.Collections.Generic; global using System.Threading;"
                + " class SafeTimeout(params object[] any) : CancellationTokenSource;",
            (CSharpParseOptions)trees[0].Options);
        var compilation = CSharpCompilation.Create("all", [usings, .. trees], references);
        return from tree in trees
               let model = compilation.GetSemanticModel(tree)
               from node in tree.GetRoot().DescendantNodes()
               let counterpart = CounterpartOf(node, model)
               where counterpart is not null
               select $"{tree.FilePath}:{node.GetLocation().GetLineSpan().StartLinePosition.Line + 1}: use {counterpart}";
    }

    private static string? CounterpartOf(SyntaxNode node, SemanticModel model)
    {
        return node switch
        {
            BaseObjectCreationExpressionSyntax { ArgumentList.Arguments.Count: 1 or 2 } when TypeOf(node) is "CancellationTokenSource" => "SafeTimeout",
            LocalDeclarationStatementSyntax { UsingKeyword.RawKind: not 0 } local when TypeOf(local.Declaration.Type) is "Activity" => "StopOnExit",
            MemberAccessExpressionSyntax access => OfMember(access.Expression, access.Name),
            MemberBindingExpressionSyntax binding => OfMember(ReceiverOf(binding), binding.Name),
            _ => null,
        };

        string? TypeOf(SyntaxNode value) => model.GetTypeInfo(value).Type?.Name;

        string? OfMember(SyntaxNode receiver, SimpleNameSyntax member) => member.Identifier.Text switch
        {
            "Cancel" or "CancelAsync" or "CancelAfter" when TypeOf(receiver) is "CancellationTokenSource" or "SafeTimeout" => "CancelSafely or SafeTimeout",
            "Message" or "StackTrace" when TypeOf(receiver) is "Exception" => $"Safe{member}",
            "Add" or "Record" when model.GetTypeInfo(receiver).Type?.BaseType?.Name is "Instrument" => "Measure",
            "StartActivity" => "StartSafely",
            "Stop" or "Dispose" when TypeOf(receiver) is "Activity" => "StopSafely",
            _ => null,
        };
    }

    private static ExpressionSyntax ReceiverOf(MemberBindingExpressionSyntax binding) =>
        binding.Ancestors().OfType<ConditionalAccessExpressionSyntax>().First(access => access.WhenNotNull.Span.Contains(binding.Span)).Expression;
}
