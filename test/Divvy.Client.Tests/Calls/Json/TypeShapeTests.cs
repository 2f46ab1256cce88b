using System.Buffers;
using System.Collections;
using System.Reflection;
using Divvy.Client.Calls;
using Divvy.TestKit;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Divvy.Client.Tests.Calls.Json;

/// <summary>Generated types either round-trip, field by field, or are rejected by name.</summary>
public sealed class TypeShapeTests
{
    private const BindingFlags Declared =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    [Theory]
    [InlineData(1, OptimizationLevel.Release)]
    [InlineData(2, OptimizationLevel.Debug)]
    [Trait("Category", "Slow")]
    public void AnyType_RoundTripsOrIsRejectedByName(int seed, OptimizationLevel level)
    {
        var generator = new TypeGenerator(new Random(seed));
        var roots = Enumerable.Range(0, RunLength.Pick(60, 150)).Select(_ => (Name: generator.Next(out var isLossy), IsLossy: isLossy)).ToList();
        var assembly = Compile(generator.Source, level);
        var check = typeof(TypeShapeTests).GetMethod(nameof(Check), BindingFlags.Static | BindingFlags.NonPublic)!;

        var problems =
            from root in roots
            let type = assembly.GetType(root.Name)!
            let problem = check.MakeGenericMethod(type).Invoke(null, [type.GetMethod("Make")!.Invoke(null, null), root.IsLossy])
            where problem is not null
            select $"{problem} in {generator.Source.Split('\n').First(line => line.Contains($" {root.Name} Make"))}";

        problems.Take(5).ShouldBeEmpty();
        roots.Count(root => root.IsLossy).ShouldBeInRange(roots.Count / 15, roots.Count / 2);
    }

    private static string? Check<T>(T value, bool isLossy)
    {
        var (serializer, output) = (new JsonCallSerializer(), new ArrayBufferWriter<byte>());
        try
        {
            serializer.Write(output, value);
        }
        catch (NotSupportedException rejection)
        {
            var isNamed = rejection.Message.Contains(typeof(T).Name) && rejection.Message.Contains(" because of ");
            return isLossy && isNamed ? null : rejection.Message;
        }

        try
        {
            return Differ(value, serializer.Read<T>(output.WrittenSpan), typeof(T).Name);
        }
        catch (Exception failure)
        {
            return $"written, but not read: {failure.Message}";
        }
    }

    /// <summary>Knows nothing of JSON: it compares every field, and the elements and comparers of collections.</summary>
    private static string? Differ(object? written, object? read, string path)
    {
        if (written?.GetType() != read?.GetType())
            return $"{path} was a {written?.GetType().Name} and is a {read?.GetType().Name}";
        if (written is null || written is string || written.GetType() is { IsPrimitive: true })
            return Equals(written, read) ? null : $"{path} was {written} and is {read}";
        var type = written.GetType();
        List<(object?, object?, string)> parts = [];
        if (written is IEnumerable elements)
        {
            parts.Add((elements.Cast<object>().Count(), ((IEnumerable)read!).Cast<object>().Count(), $"{path}.Count"));
            parts.AddRange(elements.Cast<object?>().Zip(((IEnumerable)read!).Cast<object?>(), (a, b) => (a, b, $"{path}[]")));
            if (type.GetProperty("Comparer") is { } comparer)
                parts.Add((comparer.GetValue(written), comparer.GetValue(read), $"{path}.Comparer"));
        }

        for (; type is not null && !(written is IEnumerable && type.Namespace is not null); type = type.BaseType)
            parts.AddRange(type.GetFields(Declared).Select(one => (one.GetValue(written), one.GetValue(read), $"{path}.{one.Name}")));
        return parts.Select(part => Differ(part.Item1, part.Item2, part.Item3)).FirstOrDefault(found => found is not null);
    }

    private static Assembly Compile(string source, OptimizationLevel level)
    {
        var references = Directory.GetFiles(Path.GetDirectoryName(typeof(object).Assembly.Location)!, "System.*.dll")
            .Where(file => Path.GetFileName(file).Split('.')[1] is "Private" or "Runtime" or "Collections" or "Linq" or "Text")
            .Select(file => MetadataReference.CreateFromFile(file));
        using var image = new MemoryStream();
        var result = CSharpCompilation.Create(
            $"Shapes{level}", [CSharpSyntaxTree.ParseText(source)], references,
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, optimizationLevel: level)).Emit(image);
        result.Diagnostics.Where(one => one.Severity == DiagnosticSeverity.Error).Take(5)
            .Select(one => $"{one} in {source.Split('\n')[one.Location.GetLineSpan().StartLinePosition.Line]}").ShouldBeEmpty();
        return Assembly.Load(image.ToArray());
    }
}
