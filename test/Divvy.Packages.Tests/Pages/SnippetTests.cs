using System.Xml.Linq;
using Divvy.Entities.Generator;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Divvy.Packages.Tests.Pages;

/// <summary>Each block of C# compiles with the usings that its reader has: those of the web SDK and of Divvy.Sdk.
/// Fragments in the manual may use the variables and application types in given.txt. A README's block may not.</summary>
public sealed class SnippetTests
{
    /// <summary>Pages put a type before the statements that use it, and show a method without its class.</summary>
    private static readonly string[] allowed = ["CS8803", "CS8805", "CS0106", "CS5001"];

    private static readonly string[] webUsings =
    [
        "System", "System.Collections.Generic", "System.IO", "System.Linq", "System.Net.Http", "System.Net.Http.Json",
        "System.Threading", "System.Threading.Tasks", "Microsoft.AspNetCore.Builder", "Microsoft.AspNetCore.Hosting",
        "Microsoft.AspNetCore.Http", "Microsoft.AspNetCore.Routing", "Microsoft.Extensions.Configuration",
        "Microsoft.Extensions.DependencyInjection", "Microsoft.Extensions.Hosting", "Microsoft.Extensions.Logging",
    ];

    private static readonly CSharpCompilation empty = CSharpCompilation.Create(
        "page",
        references: ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => !Path.GetFileName(path).Contains(".Test", StringComparison.Ordinal) || path.EndsWith(".Testing.dll"))
            .Select(path => MetadataReference.CreateFromFile(path)));

    [Fact]
    public void EveryBlockOfTheManual_Compiles()
    {
        var given = CSharpSyntaxTree.ParseText(Page.Text("test/Divvy.Packages.Tests/Pages/given.txt"), path: "given.txt");
        var pages = Directory.GetFiles(PackageFeed.Repository("docs"), "*.md", SearchOption.AllDirectories);

        FindErrors(pages, hasSdk: _ => true, given).ShouldBeEmpty();
    }

    [Fact]
    public void EveryBlockOfAReadme_CompilesByItself()
    {
        var pages = Directory.GetDirectories(PackageFeed.Repository("src")).Append(PackageFeed.Repository("."))
            .Select(directory => Path.Combine(directory, "README.md"));

        FindErrors(pages, hasSdk: page => Page.Text(page).Contains("package Divvy.Sdk")).ShouldBeEmpty();
    }

    private static string FindErrors(IEnumerable<string> pages, Func<string, bool> hasSdk, params SyntaxTree[] given)
    {
        var blocks = pages.SelectMany(page => Page.Blocks(page, "csharp").Select((code, index) => (page, code, index))).ToList();
        blocks.ShouldNotBeEmpty();
        var errors =
            from block in blocks
            let name = $"{Path.GetRelativePath(PackageFeed.Repository("."), block.page)}, block {block.index + 1}"
            let usings = webUsings.Concat(ProjectUsings(block.code)).Concat(hasSdk(block.page) ? SdkUsings() : [])
            let generated = string.Concat(usings.Select(one => $"global using {one};")) + "public partial class Program;"
            let trees = given.Append(CSharpSyntaxTree.ParseText(generated)).Append(CSharpSyntaxTree.ParseText(block.code, path: name))
            from found in Diagnose(empty.AddSyntaxTrees(trees))
            where found.Severity == DiagnosticSeverity.Error && !allowed.Contains(found.Id)
            select $"{found}";
        return string.Join('\n', errors.Distinct());
    }

    private static IEnumerable<Diagnostic> Diagnose(Compilation code)
    {
        CSharpGeneratorDriver.Create(new EntityGenerator()).RunGeneratorsAndUpdateCompilation(code, out var whole, out var reported);
        return reported.Concat(whole.GetDiagnostics());
    }

    /// <summary>What the templates of test projects and of Aspire app hosts add.</summary>
    private static string[] ProjectUsings(string code) =>
        code.Contains("Assert.") ? ["Xunit"] : code.Contains("DistributedApplication") ? ["Aspire.Hosting"] : [];

    private static IEnumerable<string> SdkUsings() =>
        Directory.GetFiles(PackageFeed.Repository("src/Divvy.Sdk/buildTransitive"))
            .SelectMany(file => XDocument.Load(file).Descendants("Using"))
            .SelectMany(item => item.Attribute("Include")!.Value.Split(';'));
}
