using System.Collections.Immutable;
using System.Reflection;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Divvy.Entities.Tests;

public sealed class GeneratorTests
{
    private const string Usings = """
        using System; using System.Collections.Generic; using System.Threading; using System.Threading.Tasks; using Divvy.Entities;
        """;

    private static readonly MetadataReference[] References =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => Path.GetFileName(path).Split('.')[0] is "System" or "Microsoft" || path.EndsWith("Divvy.Entities.dll", StringComparison.Ordinal))
            .Select(path => MetadataReference.CreateFromFile(path)),
    ];

    [Theory]
    [InlineData("DIVVY001", "is generic", "public class A<T> : Entity { }")]
    [InlineData("DIVVY001", "neither public nor internal", "public class B { private class A : Entity { } }")]
    [InlineData("DIVVY001", "exactly one public constructor", "public class A : Entity { private A() { } }")]
    [InlineData("DIVVY002", "async void", "public class A : Entity { public async void M() { await Task.Yield(); } }")]
    [InlineData("DIVVY002", "by reference", "public class A : Entity { public void M(out int x) => x = 1; }")]
    [InlineData("DIVVY002", "is generic", "public class A : Entity { public void M<T>(T x) { } }")]
    [InlineData("DIVVY002", "cannot be serialized", "public class A : Entity { public void M(Action x) { } }")]
    [InlineData("DIVVY002", "cannot be serialized", "public class A : Entity { public void M(CancellationToken t, int x) { } }")]
    [InlineData("DIVVY002", "cannot be serialized", "public class A : Entity { public IAsyncEnumerable<int> M() => null!; }")]
    [InlineData("DIVVY003", "overloaded", "public class A : Entity { public void M() { } public Task MAsync() => null!; }")]
    [InlineData("DIVVY003", "EntityName", "[EntityName(\"a/b\")] public class A : Entity { }")]
    [InlineData("DIVVY004", "no effect", "public class A : Entity { [Microsoft.AspNetCore.Authorization.Authorize] public void M() { } }")]
    [InlineData("DIVVY005", "'count' is not stored", "public class A : Entity { private int count; public int M() => ++count; }")]
    [InlineData("DIVVY005", "'Items' is not stored", "public class A : Entity { public List<int> Items { get; } = []; }")]
    public void Mistake_IsADiagnostic(string id, string text, string source) =>
        Compile(source).Select(one => $"{one.Id}: {one.GetMessage()}").Distinct().ShouldAllBe(one => one.StartsWith(id, StringComparison.Ordinal) && one.Contains(text));

    [Fact]
    public void Entities_AsPeopleWriteThem_Compile() => Compile(
        """
        namespace Shop.@event
        {
            public enum Kind { A = -1, B }
            public abstract class Base<T> : Entity<T, string?> where T : new()
            {
                [ReadOnly] public virtual T Read() => State;
                public void Inherited() { }
            }
            public static class Outer
            {
                [EntityName("stored")]
                internal sealed partial class Inner(TimeProvider time) : Base<List<int>>, IDisposable
                {
                    private readonly string name = time.ToString()!;
                    public override List<int> Read() => [];
                    public override string ToString() => name;
                    public void Dispose() { }
                    public static void NotACall(Action run) { }
                    [EntityName("old")] public ValueTask<string?> FindAsync(string? @class, CancellationToken token = default) => default;
                    public ValueTask Defaults(Kind kind = Kind.A, Kind? other = Kind.B, float f = 0.1f, decimal m = -1.5m, double d = double.NaN,
                        long? n = null, string s = "a\"\n", char c = '\'', DateTime t = default, ulong u = ulong.MaxValue) => default;
                    public (int A, string B) Names(int entity, int turn, int cancellationToken, params int[] rest) => default;
                    public void Token(int cancellationToken) { }
                }
                internal sealed partial class Inner : IComparable { int IComparable.CompareTo(object? other) => 0; }
            }
            internal static class Use
            {
                public static async Task RunAsync(EntityRef<Outer.Inner> inner, EntitySender<Outer.Inner> sender)
                {
                    List<int> all = await inner.ReadAsync();
                    string? found = await inner.FindAsync(null, CancellationToken.None);
                    _ = (await inner.NamesAsync(1, 2, 3, 4, 5)).B;
                    await inner.DefaultsAsync(m: 2);
                    await foreach (EntityEvent<string?> one in inner.ReadEventsAsync()) { }
                    sender.Inherited();
                    sender.Find("x");
                }
            }
        }
        """,
        isValid: true).ShouldBeEmpty();

    private static ImmutableArray<Diagnostic> Compile(string source, bool isValid = false)
    {
        var generator = (IIncrementalGenerator)Assembly.LoadFrom(Path.Combine(AppContext.BaseDirectory, "Divvy.Entities.Generator.dll"))
            .CreateInstance("Divvy.Entities.Generator.EntityGenerator")!;
        var compilation = CSharpCompilation.Create(
            "test", [CSharpSyntaxTree.ParseText(Usings + source)], References,
            new(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable));
        CSharpGeneratorDriver.Create(generator).RunGeneratorsAndUpdateCompilation(compilation, out var result, out var reported);
        reported.IsEmpty.ShouldBe(isValid, string.Join('\n', reported));
        return isValid ? [.. result.GetDiagnostics().Where(one => one.Severity >= DiagnosticSeverity.Warning)] : reported;
    }
}
