using Divvy.Testing;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Divvy.Packages.Tests.Pages;

/// <summary>Each block of C# in the manual compiles. What a block leaves to its reader is in given.txt.</summary>
public sealed class SnippetTests
{
    /// <summary>Pages put a type before the statements that use it, and show a method without its class.</summary>
    private static readonly string[] allowed = ["CS8803", "CS8805", "CS0106", "CS5001"];

    [Fact]
    public void EveryBlock_Compiles()
    {
        var libraries = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Concat(Directory.GetFiles(Path.GetDirectoryName(Stage.Divvy)!, "*.dll"))
            .Append(typeof(TestCluster).Assembly.Location)
            .DistinctBy(Path.GetFileName).Select(path => MetadataReference.CreateFromFile(path));
        var given = CSharpSyntaxTree.ParseText(Page.Text("test/Divvy.Packages.Tests/Pages/given.txt"), path: "given.txt");
        var empty = CSharpCompilation.Create("page", [given], libraries);
        var blocks = Directory.GetFiles(PackageFeed.Repository("docs"), "*.md", SearchOption.AllDirectories).Append("README.md")
            .SelectMany(page => Page.Blocks(page, "csharp").Select((code, index) =>
                CSharpSyntaxTree.ParseText(code, path: $"{Path.GetFileName(page)}, block {index + 1}")))
            .ToList();

        blocks.ShouldNotBeEmpty();
        var errors = blocks.SelectMany(block => empty.AddSyntaxTrees(block).GetDiagnostics())
            .Where(found => found.Severity == DiagnosticSeverity.Error && !allowed.Contains(found.Id));
        string.Join('\n', errors.Select(error => $"{error}").Distinct()).ShouldBeEmpty();
    }
}
