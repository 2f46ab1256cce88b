using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.Loader;
using Divvy.Client.Storage;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests.Versions;

/// <summary>One version of testdata/application.txt, compiled with Divvy's generators and loaded apart from the others.</summary>
internal sealed class CompiledVersion(Type program)
{
    private static readonly ConcurrentDictionary<string, CompiledVersion> compiled = [];

    private static readonly MetadataReference[] references =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => Path.GetFileName(path).Split('.') is ["System" or "Microsoft", ..] or ["Divvy", "Entities" or "Client", "dll"])
            .Select(path => MetadataReference.CreateFromFile(path)),
    ];

    public static CompiledVersion Of(string source) => compiled.GetOrAdd(source, Compile);

    public void AddTo(IServiceCollection services) => Invoke("Add", services.AddSingleton(this));

    public void Declare(ShardStoreOptions store) => Invoke("Declare", store);

    public Task WriteAsync(EntityClient entities, string key, int number, DateTimeOffset until) => (Task)Invoke("Write", entities, key, number, until)!;

    /// <summary>The number that each place holds. Work that is still stored is missing.</summary>
    public Task<Dictionary<string, int>> ReadAsync(EntityClient entities, string key, int number) =>
        (Task<Dictionary<string, int>>)Invoke("Read", entities, key, number)!;

    private static CompiledVersion Compile(string source)
    {
        var generators = Assembly.LoadFrom(Path.Combine(AppContext.BaseDirectory, "Divvy.Entities.Generator.dll")).GetExportedTypes()
            .Where(type => type.IsAssignableTo(typeof(IIncrementalGenerator))).Select(type => (IIncrementalGenerator)Activator.CreateInstance(type)!);
        var compilation = CSharpCompilation.Create("Application", [CSharpSyntaxTree.ParseText(source)], references, new(OutputKind.DynamicallyLinkedLibrary));
        CSharpGeneratorDriver.Create(generators.ToArray()).RunGeneratorsAndUpdateCompilation(compilation, out var generated, out var reported);
        using var image = new MemoryStream();
        reported.Concat(generated.Emit(image).Diagnostics).Where(one => one.Severity == DiagnosticSeverity.Error).ShouldBeEmpty();
        image.Position = 0;
        return new(new AssemblyLoadContext(name: null).LoadFromStream(image).GetType("Program")!);
    }

    private object? Invoke(string method, params object[] arguments) => program.GetMethod(method)!.Invoke(null, arguments);
}
