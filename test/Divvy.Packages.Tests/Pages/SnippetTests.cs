using System.Text.RegularExpressions;
using System.Xml.Linq;
using Divvy.Entities.Generator;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Divvy.Packages.Tests.Pages;

/// <summary>Each block of C# compiles with the usings that its reader has: those of the web SDK and of Divvy.Sdk.
/// Fragments in the manual may use the variables and application types in given.txt. A README's block may not.
/// A block whose first line names a file is an excerpt of that file, or is compiled with the other files of its
/// tutorial.</summary>
public sealed class SnippetTests
{
    private const string DiagnosticsPage = "docs/reference/diagnostics.md";

    /// <summary>Pages put a type before the statements that use it, and show a method without its class.</summary>
    private static readonly string[] allowed = ["CS8803", "CS8805", "CS0106", "CS5001"];

    private static readonly string[] webUsings =
    [
        "System", "System.Collections.Generic", "System.IO", "System.Linq", "System.Net.Http", "System.Net.Http.Json",
        "System.Threading", "System.Threading.Tasks", "Microsoft.AspNetCore.Builder", "Microsoft.AspNetCore.Hosting",
        "Microsoft.AspNetCore.Http", "Microsoft.AspNetCore.Routing", "Microsoft.Extensions.Configuration",
        "Microsoft.Extensions.DependencyInjection", "Microsoft.Extensions.Hosting", "Microsoft.Extensions.Logging",
    ];

    /// <summary>As in a trimmed application, which has more diagnostics.</summary>
    private static readonly CSharpParseOptions trimmed =
        CSharpParseOptions.Default.WithFeatures([new("InterceptorsNamespaces", "Microsoft.AspNetCore.Http.Generated")]);

    private static readonly CSharpCompilation empty = CSharpCompilation.Create(
        "page",
        references: ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => !Path.GetFileName(path).Contains(".Test", StringComparison.Ordinal) || path.EndsWith(".Testing.dll"))
            .Select(path => MetadataReference.CreateFromFile(path)));

    [Fact]
    public void EveryBlockOfTheManual_Compiles()
    {
        var given = CSharpSyntaxTree.ParseText(Page.Text("test/Divvy.Packages.Tests/Pages/given.txt"), path: "given.txt");

        FindErrors(Page.Manual.Except([DiagnosticsPage]), hasSdk: _ => true, given).ShouldBeEmpty();
    }

    [Fact]
    public void EveryBlockOfAReadme_CompilesByItself() =>
        FindErrors(Page.All.Except(Page.Manual), hasSdk: page => Page.Text(page).Contains("package Divvy.Sdk")).ShouldBeEmpty();

    [Fact]
    public void EveryExcerpt_IsInItsFile()
    {
        var excerpts = Page.All.SelectMany(page => Page.Blocks(page).Select(block => (page, block.Code)))
            .Where(block => SourceOf(block.Code) is not null).ToList();

        excerpts.Count.ShouldBeGreaterThan(10);
        excerpts.Where(block => !Page.Text(SourceOf(block.Code)!).Contains(block.Code[(block.Code.IndexOf('\n') + 1)..]))
            .Select(block => $"{block.page}: {SourceOf(block.Code)}").ShouldBeEmpty();
    }

    [Fact]
    public async Task EveryDiagnostic_LinksToAnExampleThatCausesIt()
    {
        var sources = Directory.GetFiles(PackageFeed.Repository("src/Divvy.Entities.Generator"), "*.cs").Select(File.ReadAllText);
        var declared = Regex.Matches(string.Concat(sources), "\"(DIVVY[0-9]+)\"").Select(match => match.Groups[1].Value).Order();
        var analyzers = typeof(EntityGenerator).Assembly.ExportedTypes.Where(type => type.IsSubclassOf(typeof(DiagnosticAnalyzer)))
            .Select(type => (DiagnosticAnalyzer)Activator.CreateInstance(type)!).ToList();
        List<string> explained = [];

        foreach (var section in Page.Text(DiagnosticsPage).Split("\n## ").Skip(1))
        {
            var id = section[..section.IndexOf('\n')];
            var code = Page.Blocks(DiagnosticsPage, "csharp").Single(section.Contains);
            var (whole, reported) = Generate([("example", code)], hasSdk: true, trimmed);
            var analyzed = await whole.WithAnalyzers([.. analyzers]).GetAnalyzerDiagnosticsAsync();

            var diagnostic = reported.Concat(analyzed).DistinctBy(found => found.Id).ShouldHaveSingleItem(id);
            diagnostic.Id.ShouldBe(id);
            diagnostic.Descriptor.HelpLinkUri.ShouldBe($"{DiagnosticsPage}#{id.ToLowerInvariant()}");
            explained.Add(id);
        }

        explained.ShouldBe(declared);
    }

    /// <summary>The file of this repository that a block quotes. The checkout tutorial quotes the sample Shop, but has
    /// a smaller program.</summary>
    private static string? SourceOf(string code) => Page.FileOf(code) switch
    {
        "Shop/Program.cs" => null,
        { } file when file.StartsWith("Shop/") => $"samples/{file}",
        { } file when file.StartsWith("samples/") || file.StartsWith("templates/") => file,
        _ => null,
    };

    private static string FindErrors(IEnumerable<string> pages, Func<string, bool> hasSdk, params SyntaxTree[] given)
    {
        var programs = pages.SelectMany(page => ProgramsOf(page).Select(files => (page, files))).ToList();
        programs.ShouldNotBeEmpty();
        var errors =
            from program in programs
            let result = Generate(program.files, hasSdk(program.page), CSharpParseOptions.Default, given)
            from found in result.Reported.Concat(result.Whole.GetDiagnostics())
            where (found.Severity == DiagnosticSeverity.Error || found.Id.StartsWith("DIVVY")) && !allowed.Contains(found.Id)
            select $"{found}";
        return string.Join('\n', errors.Distinct());
    }

    /// <summary>The files of a tutorial are one program, and any other block is a program of its own.</summary>
    private static IEnumerable<(string Name, string Code)[]> ProgramsOf(string page) =>
        Page.Blocks(page, "csharp")
            .Select((code, index) => (Name: $"{page}, block {index + 1}", Code: code))
            .Where(block => Page.FileOf(block.Code) is not { } file || file != SourceOf(block.Code))
            .GroupBy(block => Page.FileOf(block.Code) is null ? block.Name : page)
            .Select(program => program.ToArray());

    private static (Compilation Whole, IEnumerable<Diagnostic> Reported) Generate(
        (string Name, string Code)[] files, bool hasSdk, CSharpParseOptions options, params SyntaxTree[] given)
    {
        var usings = webUsings.Concat(files.SelectMany(file => ProjectUsings(file.Code))).Concat(hasSdk ? SdkUsings() : []);
        var implied = string.Concat(usings.Select(one => $"global using {one};")) + "public partial class Program;";
        var trees = files.Select(file => CSharpSyntaxTree.ParseText(file.Code, options, file.Name));
        var code = empty.AddSyntaxTrees([.. given, CSharpSyntaxTree.ParseText(implied, options), .. trees]);
        var driver = CSharpGeneratorDriver.Create([new EntityGenerator().AsSourceGenerator()], parseOptions: options);
        driver.RunGeneratorsAndUpdateCompilation(code, out var whole, out var reported);
        return (whole, reported);
    }

    /// <summary>What the templates of test projects and of Aspire app hosts add.</summary>
    private static string[] ProjectUsings(string code) =>
        code.Contains("Assert.") ? ["Xunit"] : code.Contains("DistributedApplication") ? ["Aspire.Hosting"] : [];

    private static IEnumerable<string> SdkUsings() =>
        Directory.GetFiles(PackageFeed.Repository("src/Divvy.Sdk/buildTransitive"))
            .SelectMany(file => XDocument.Load(file).Descendants("Using"))
            .SelectMany(item => item.Attribute("Include")!.Value.Split(';'));
}
