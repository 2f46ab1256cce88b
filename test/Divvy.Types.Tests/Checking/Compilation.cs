using System.Reflection;
using System.Runtime.Loader;
using Divvy.Types.Tests.Generation;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Divvy.Types.Tests.Checking;

/// <summary>Compiles many generated versions into one assembly.</summary>
internal static class Compilation
{
    private static readonly MetadataReference[] libraries =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => Path.GetFileName(path).Split('.') is ["System" or "netstandard" or "NodaTime" or "FSharp" or "Vogen" or "Divvy", ..])
            .Select(path => MetadataReference.CreateFromFile(path)),
    ];

    private static readonly ISourceGenerator jsonGenerator = ((IIncrementalGenerator)Assembly
        .LoadFrom(Path.Combine(AppContext.BaseDirectory, "generators", "System.Text.Json.SourceGeneration.dll"))
        .CreateInstance("System.Text.Json.SourceGeneration.JsonSourceGenerator")!).AsSourceGenerator();

    public static Assembly Of(IEnumerable<string> sources)
    {
        var options = new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, optimizationLevel: OptimizationLevel.Release);
        var trees = sources.Prepend(SourceWriter.Usings).Select(source => CSharpSyntaxTree.ParseText(source));
        var own = CSharpCompilation.Create("Generated", trees, libraries, options);
        CSharpGeneratorDriver.Create(jsonGenerator).RunGeneratorsAndUpdateCompilation(own, out var generated, out _);
        using var image = new MemoryStream();
        var errors = generated.Emit(image).Diagnostics.Where(one => one.Severity == DiagnosticSeverity.Error);
        errors.Take(3).Select(one => $"{one}: {one.Location.SourceTree?.GetText().Lines[one.Location.GetLineSpan().StartLinePosition.Line]}").ShouldBeEmpty();
        image.Position = 0;
        return new AssemblyLoadContext(name: null).LoadFromStream(image);
    }
}
