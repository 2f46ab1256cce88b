using System.Reflection;
using System.Runtime.Loader;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests.Shapes;

/// <summary>Compiles the assemblies of one application with Divvy's generator. Each references those before it, and is loaded only when needed.</summary>
internal sealed class Compiler() : AssemblyLoadContext(name: null)
{
    private const string Usings = """
        using System; using System.Collections.Generic; using System.Linq; using System.Text.Json.Serialization; using System.Threading;
        using System.Threading.Tasks; using Divvy.Client.Storage; using Divvy.Entities; using Microsoft.Extensions.DependencyInjection;
        """;

    private static readonly MetadataReference[] libraries =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => Path.GetFileName(path).Split('.') is ["System" or "Microsoft", ..] or ["Divvy", "Entities" or "Client", "dll"])
            .Select(path => MetadataReference.CreateFromFile(path)),
    ];

    private readonly OrderedDictionary<string, byte[]> images = [];

    public static GeneratorDriver CreateDriver()
    {
        var generator = Assembly.LoadFrom(Path.Combine(AppContext.BaseDirectory, "Divvy.Entities.Generator.dll"))
            .CreateInstance("Divvy.Entities.Generator.EntityGenerator");
        return CSharpGeneratorDriver.Create(
            [((IIncrementalGenerator)generator!).AsSourceGenerator()], driverOptions: new(default, trackIncrementalGeneratorSteps: true));
    }

    public CSharpCompilation Parse(params string[] files) => CSharpCompilation.Create(
        $"Part{images.Count}",
        files.Select((source, index) => CSharpSyntaxTree.ParseText(Usings + source, path: $"File{index}.cs")),
        [.. libraries, .. images.Values.Select(image => MetadataReference.CreateFromImage(image))],
        new(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Annotations));

    public Compiler Add(params string[] files)
    {
        CreateDriver().RunGeneratorsAndUpdateCompilation(Parse(files), out var generated, out var reported);
        using var image = new MemoryStream();
        reported.Concat(generated.Emit(image).Diagnostics).Where(one => one.Severity == DiagnosticSeverity.Error || one.Id == "CS8785").ShouldBeEmpty();
        images.Add(generated.AssemblyName!, image.ToArray());
        return this;
    }

    /// <summary>Calls a static method of the class Program in the last assembly.</summary>
    public object? Invoke(string method, params object[] arguments) =>
        LoadFromAssemblyName(new(images.Keys.Last())).GetType("Program")!.GetMethod(method)!.Invoke(null, arguments);

    public void AddTo(IServiceCollection services) => Invoke("Add", services);

    protected override Assembly? Load(AssemblyName assemblyName) =>
        images.TryGetValue(assemblyName.Name!, out var image) ? LoadFromStream(new MemoryStream(image)) : null;
}
