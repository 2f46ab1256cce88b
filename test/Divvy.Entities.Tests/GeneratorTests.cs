using System.Collections.Immutable;
using System.Reflection;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;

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
    [InlineData("DIVVY001", "A() : Entity<string[]>(() => [])", "public class A : Entity<string[]> { }")]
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
    [InlineData("DIVVY005", "'count' is not stored", "public class A : Entity { private int count; public int M() => ++count; }")]
    [InlineData("DIVVY005", "'Items' is not stored", "public class A : Entity { public List<int> Items { get; } = []; }")]
    [InlineData("DIVVY006", "TurnId", "public class A : Entity<int> { public async Task M() { State++; await FlushAsync(); } }")]
    [InlineData("DIVVY006", "TurnId", "public class A : Entity<List<int>> { public async Task M() { State.Add(1); await FlushAsync(); } }")]
    [InlineData("DIVVY006", "TurnId", "public class A : Entity<List<int?>> { Task M() { State[0] ??= 1; return FlushAsync(); } }")]
    [InlineData("DIVVY006", "TurnId", "public class A : Entity { public Task M() { Send<A>(Key).N(); return FlushAsync(); } public void N() { } }")]
    [InlineData("DIVVY006", "TurnId", "public class A : Entity { public Task M() { CancelEffect(default); return FlushAsync(); } }")]
    [InlineData("DIVVY001", "cannot be an effect, because it is generic", "public class E<T> : Effect { }")]
    [InlineData("DIVVY002", "async void", "public class E : Effect { public async void M() { await Task.Yield(); } }")]
    [InlineData("DIVVY008", "For is not a duration", "public class E : Effect { [RetryPolicy(For = \"1 day\")] public void M() { } }")]
    [InlineData("DIVVY008", "For is not a duration", "[RetryPolicy(For = \"30\")] public class A : Entity { public void M() { } }")]
    [InlineData("DIVVY008", "FirstDelay is not a duration", "public class E : Effect { [RetryPolicy(FirstDelay = \"99999999999999999999d\")] public void M() { } }")]
    [InlineData("DIVVY008", "Attempts is less than 1", "public class E : Effect { [RetryPolicy(Attempts = 0)] public void M() { } }")]
    [InlineData("DIVVY008", "less than its FirstDelay", "public class E : Effect { [RetryPolicy(FirstDelay = \"1m\", MaxDelay = \"1s\")] public void M() { } }")]
    [InlineData("DIVVY008", "not an exception", "public class E : Effect { [RetryPolicy(Final = new[] { typeof(string) })] public void M() { } }")]
    [InlineData("DIVVY008", "needs a public constructor", "public class X(int n) : Exception($\"{n}\"); public class A : Entity { [Throws<X>] public void M() { } }")]
    [InlineData("DIVVY008", "Code would be lost", "public class X : Exception { public int Code { get; } } public class A : Entity { [Throws<X>] public void M() { } }")]
    [InlineData("DIVVY001", "derive a class for each type argument", "public class A<T> : Entity<List<T>> { }")]
    [InlineData("DIVVY001", "pass its initial value", "public record S(int N); public class A : Entity<S> { }")]
    [InlineData("DIVVY002", "cannot be serialized", "public class A : Entity { public EntityList<int> M() => GetList<int>(\"a\"); }")]
    [InlineData("DIVVY003", "its own [EntityName]", "public class A : Entity { public void M() { } public void M(int x) { } }")]
    [InlineData("DIVVY003", "only by Async", "public class A : Entity { public void M() { } [EntityName(\"N\")] public Task MAsync() => null!; }")]
    [InlineData("DIVVY009", "is not named like IB", "public interface IB : IEntityContract; public class A : Entity, IB { }")]
    [InlineData("DIVVY009", "as a public method", "public interface IA : IEntityContract { void M(); } public class A : Entity, IA { void IA.M() { } }")]
    [InlineData("DIVVY009", "another [EntityName]", "public interface IA : IEntityContract { void M(); } public class A : Entity, IA { [EntityName(\"N\")] public void M() { } }")]
    [InlineData("DIVVY009", "other keys", "public interface IA : IEntityContract; [EntityKey<Guid>] public class A : Entity, IA { }")]
    [InlineData("DIVVY009", "Entity<TState, Int32>", "public interface IA : IEntityContract<int>; public class A : Entity<int>, IA { }")]
    [InlineData("DIVVY009", "is not a method", "public interface IA : IEntityContract { int Count { get; } }")]
    [InlineData("DIVVY009", "only on the class", "public interface IA : IEntityContract { [Microsoft.AspNetCore.Authorization.Authorize] void M(); }")]
    [InlineData("DIVVY009", "default value of 'n'", "public interface IA : IEntityContract { void M(int n = 1); } public class A : Entity, IA { public void M(int n) { } }")]
    [InlineData("DIVVY009", "lacks ReadOnlyAttribute", "public interface IA : IEntityContract { [ReadOnly] void M(); } public abstract class B : Entity { public void M() { } } public class A : B, IA { }")]
    [InlineData("DIVVY010", "use Guid, long or int", "[EntityKey<double>] public class A : Entity { }")]
    [InlineData("DIVVY010", "is not a duration", "[ExpiresAfter(\"30 days\")] public class A : Entity { }")]
    [InlineData("DIVVY017", "not nullable", "public class A : Entity { [Awaitable] public int M() => 1; }")]
    [InlineData("DIVVY017", "not nullable", "public class A : Entity { [Awaitable] public Task M() => null!; }")]
    [InlineData("DIVVY017", "WaitForMAsync exists", "public class A : Entity { [Awaitable] public int? M() => 1; public void WaitForM() { } }")]
    [InlineData("DIVVY017", "belongs to an effect", "public class A : Effect { [Awaitable] public int? M() => 1; }")]
    public void Mistake_IsADiagnostic(string id, string text, string source) =>
        Compile(source).Select(one => $"{one.Id}: {one.GetMessage()}").Distinct().ShouldAllBe(one => one.StartsWith(id, StringComparison.Ordinal) && one.Contains(text));

    [Theory]
    [InlineData("Run<E>().Get(1).Then(Text, Failed).Id.ToString()", null)]
    [InlineData("Run<E>().Get(1).OnFailure(Failed).Then(None)", null)]
    [InlineData("Run<E>().Do(1).Then(Number)", null)]
    [InlineData("Send<A>(Key).OnFailure(Failed).TooMany(1, 2)", null)]
    [InlineData("Run<E>().Get(1).Then(() => { })", "cannot be a lambda")]
    [InlineData("Run<E>().Get(1).Then(Hidden)", "'Hidden' must be a public method")]
    [InlineData("Run<E>().Get(1).Then(Read)", "'Read' must be a public method")]
    [InlineData("Run<E>().Get(1).Then(Console.Clear)", "'Clear' must be a public method")]
    [InlineData("Run<E>().Get(1).Then(Number)", "'Number' takes int? as 'number', but gets string")]
    [InlineData("Run<E>().Get(1).Then(Failed, Text)", "but gets")]
    [InlineData("Run<E>().Do(1).Then(TooMany)", "'TooMany' takes 'second', but gets only (int)")]
    [InlineData("Send<A>(Key).OnFailure(Failed).Text(\"\", 1)", "'Failed' takes int as 'number', but gets string")]
    public async Task Handler_ThatDoesNotFit_IsADiagnostic(string statement, string? text)
    {
        var source = $$"""
            public class E : Effect { public Task<string> Get(int number) => null!; public void Do(int number) { } }
            public class A : Entity
            {
                public void M() { {{statement}}; }
                public void Text(string text, int number, bool extra = false, CancellationToken token = default) { }
                public void Number(int? number) { }
                public void TooMany(int first, int second) { }
                public void Failed(FinalFailure failure, int number) { }
                public void None() { }
                [ReadOnly] public void Read() { }
                private void Hidden() { }
            }
            """;

        var found = await Generate(source, out _).WithAnalyzers([Load<DiagnosticAnalyzer>("HandlerAnalyzer")]).GetAllDiagnosticsAsync();

        var errors = found.Where(one => one.Severity >= DiagnosticSeverity.Warning).Select(one => $"{one.Id}: {one.GetMessage()}").ToList();
        errors.ShouldAllBe(one => text != null && one.StartsWith("DIVVY007", StringComparison.Ordinal) && one.Contains(text));
        errors.Any().ShouldBe(text is not null);
    }

    [Theory]
    [InlineData("_ = other.AddAsync();")]
    [InlineData("_ = other.AddAsync().ConfigureAwait(false);")]
    [InlineData("_ = other?.AddAsync();")]
    [InlineData("_ = a ? other.AddAsync() : Task.CompletedTask;")]
    [InlineData("_ = entities.Get<IB>(Key).PingAsync();")]
    [InlineData("other.AddAsync();")]
    [InlineData("list.ForEach(_ => other.AddAsync());")]
    [InlineData("Task t; t = other.AddAsync();")]
    [InlineData("Task t = other.AddAsync();")]
    [InlineData("var t = other.AddAsync(); if (a) return; await t;")]
    [InlineData("var t = other.AddAsync(); if (a) await t;")]
    [InlineData("var t = other.AddAsync(); if (a) { await t; return; } State++;")]
    [InlineData("var t = other.AddAsync(); if (a) await t; else State++;")]
    [InlineData("var t = other.AddAsync(); foreach (var one in list) { if (a) return; } await t;")]
    [InlineData("var t = other.AddAsync(); switch (State) { case 1: return; } await t;")]
    [InlineData("var t = other.AddAsync(); try { if (a) return; } finally { State++; } await t;")]
    [InlineData("foreach (var one in list) { var t = other.AddAsync(); if (a) continue; await t; }")]
    [InlineData("async Task Local() { var t = other.AddAsync(); if (a) return; await t; } await Local();")]
    public Task CallInATurn_WhoseTaskIsDropped_IsReported(string body) => CheckCallAsync(body, isReported: true);

    [Theory]
    [InlineData("await other.AddAsync();")]
    [InlineData("_ = await other.AddAsync().ConfigureAwait(false);")]
    [InlineData("await (_ = other.AddAsync());")]
    [InlineData("other.AddAsync().Wait();")]
    [InlineData("other.AddAsync()?.Wait();")]
    [InlineData("Send<A>(Key).Add();")]
    [InlineData("_ = Task.Delay(1);")]
    [InlineData("_ = other.OwnAsync();")]
    [InlineData("list.Add(other.AddAsync());")]
    [InlineData("Outside.Kept = other.AddAsync();")]
    [InlineData("ref var kept = ref Outside.Kept; kept = other.AddAsync();")]
    [InlineData("Func<Task> later = () => other.AddAsync();")]
    [InlineData("Task? t = null; if (a) t = other.AddAsync(); if (a) await t!;")]
    [InlineData("Task t = other.AddAsync(), u = t; await u;")]
    [InlineData("var t = other.AddAsync(); var u = other.AddAsync(); await Task.WhenAll(t, u);")]
    [InlineData("var t = other.AddAsync(); list.Add(t); if (a) return; await t;")]
    [InlineData("var t = other.AddAsync(); if (a) await t; else await t;")]
    [InlineData("var t = other.AddAsync(); if (a) await t; if (!a) await t;")]
    [InlineData("var t = other.AddAsync(); if (a) await t; else if (!a) await t;")]
    [InlineData("var t = other.AddAsync(); if (a) await t; if (!a) throw new Exception();")]
    [InlineData("var t = other.AddAsync(); if (true) await t;")]
    [InlineData("var t = other.AddAsync(); if (a) throw new Exception(); await t;")]
    [InlineData("var t = other.AddAsync(); if (a) await t; else Outside.Fail();")]
    [InlineData("var t = other.AddAsync(); if (a) { Outside.Fail(); return; } await t;")]
    [InlineData("var t = other.AddAsync(); try { State++; } catch { return; } await t;")]
    [InlineData("var t = other.AddAsync(); try { if (a) return; } finally { await t; }")]
    [InlineData("var t = other.AddAsync(); for (var i = 0; i < 2; i++) await t;")]
    [InlineData("var t = other.AddAsync(); foreach (var one in list) { if (a) break; } await t;")]
    [InlineData("var t = other.AddAsync(); switch (a) { case true: await t; break; case false: await t; break; }")]
    [InlineData("var t = other.AddAsync(); await Local(); return; Task Local() => t;")]
    [InlineData("var t = other.AddAsync(); list.ForEach(_ => { return; }); await t;")]
    [InlineData("var t = other.AddAsync(); goto use; end: return; use: await t; goto end;")]
    public Task CallInATurn_WhoseTaskMayBeUsed_IsNotReported(string body) => CheckCallAsync(body, isReported: false);

    private static async Task CheckCallAsync(string body, bool isReported)
    {
        var source = $$"""
            public interface IB : IEntityContract { void Ping(); }
            public class E(EntityClient entities) : Effect { public void M() => _ = entities.Get<A>("").AddAsync(); }
            public class A(EntityClient entities) : Entity<int>
            {
                public int Add() => ++State;
                public Task<int> Returned() => entities.Get<A>("").AddAsync();
                public static void Start(EntityRef<A> other) => _ = other.AddAsync();
                private async Task M(EntityRef<A> other, bool a, List<Task> list) { {{body}} }
            }
            public static class Outside
            {
                public static Task? Kept;
                public static Task OwnAsync(this EntityRef<A> other) { _ = other.AddAsync(); return Task.CompletedTask; }
                [System.Diagnostics.CodeAnalysis.DoesNotReturn] public static void Fail() => throw new Exception();
            }
            """;

        var found = await Generate(source, out _).WithAnalyzers([Load<DiagnosticAnalyzer>("UnawaitedCallAnalyzer")]).GetAllDiagnosticsAsync();

        found.Where(one => one.Severity == DiagnosticSeverity.Error || !one.Id.StartsWith("CS", StringComparison.Ordinal))
            .Select(one => $"{one.Severity} {one.Id}").ShouldBe(isReported ? ["Warning DIVVY011"] : []);
    }

    [Theory]
    [InlineData(1, "class A : Entity { public void M(List<int> all) => all.ForEach(async one => await Task.Delay(one)); }")]
    [InlineData(1, "class A : Effect { private async void M() => await Task.Yield(); }")]
    [InlineData(1, "class A : ITurnFilter { public Task InvokeAsync(TurnFilterContext t, Func<Task> run) { async void M() => await run(); return run(); } }")]
    [InlineData(1, "class A : Entity; class B { void M(EntityBatch<A> all) => all.Add(\"\", default, async _ => await Task.Yield()); }")]
    [InlineData(0, "class A : Entity { public Task M() => Task.Run(async () => await Task.Yield()); }")]
    [InlineData(0, "class A { async void M() => await Task.Yield(); }")]
    public async Task AsyncVoid_InCodeThatDivvyRuns_IsReported(int count, string source)
    {
        var found = await Generate(source, out _).WithAnalyzers([Load<DiagnosticAnalyzer>("AsyncVoidAnalyzer")]).GetAnalyzerDiagnosticsAsync();

        found.Select(one => one.Id).ShouldBe(Enumerable.Repeat("DIVVY012", count));
    }

    [Fact]
    public void EffectsAndDeclaredExceptions_AsPeopleWriteThem_Compile() => Compile(
        """
        public class Classic : Exception
        {
            public Classic() { }
            public Classic(string message) : base(message) { }
            public Classic(string message, Exception inner) : base(message, inner) { }
            public required string @event { get; init; }
            public int Length => Message.Length;
        }
        [RetryPolicy(For = " 1h 30m ", FirstDelay = "0.5s", Final = new[] { typeof(ArgumentException) })]
        public abstract class Base : Effect { public virtual ValueTask<int?> CountAsync() => default; }
        [EntityName("stored")]
        internal sealed class Mail : Base
        {
            private int sent;
            [Throws<Classic>, Throws<InvalidOperationException>, Throws<ArgumentOutOfRangeException>, Throws<System.Net.Http.HttpRequestException>]
            public void Send(string to, [Microsoft.AspNetCore.Mvc.FromServices] TimeProvider time, params string[] copies) => sent += Attempt;
        }
        public class Report : Entity
        {
            public void Run() { Run<Mail>().Send("a", "b"); Run<Mail>().Count(); new List<int>().ForEach(Send<Report>(Key).Add); }
            public void Add(int number) { }
        }
        """,
        isValid: true).ShouldBeEmpty();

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
                    public async Task Flush() { _ = State.Contains(1); await FlushAsync(); State.Add(1); }
                    [Microsoft.AspNetCore.Authorization.Authorize("admin")] public void Guarded(string? name, (int A, int B) pair, CancellationToken token) { }
                    public void Served(int before, [Microsoft.AspNetCore.Mvc.FromServices] Action service, CancellationToken token,
                        [Microsoft.Extensions.DependencyInjection.FromKeyedServices(Kind.B)] TimeProvider? keyed) { }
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
                    await inner.ServedAsync(1);
                    sender.Inherited();
                    sender.Find("x");
                }
            }
        }
        """,
        isValid: true).ShouldBeEmpty();

    [Fact]
    public void GenericBase_AndContractsThatShareABase_Compile() => Compile(
        """
        public interface IBox<T> : IEntityContract { void Put(T item); }
        public interface IBooks : IBox<string> { [ReadOnly] int Count(); }
        [EntityName("Books")] public interface ILibrarian : IEntityContract { void Close(); }
        public abstract class Box<T> : Entity<List<T>> { public void Put(T item) => State.Add(item); }
        public sealed class Books : Box<string>, IBooks, ILibrarian { public int Count() => State.Count; public void Close() => DeleteEntity(); }
        public static class Use
        {
            public static Task RunAsync(EntityClient entities) => Task.WhenAll(
                entities.Get<IBooks>(1).PutAsync(""), entities.Get<Books>(1).PutAsync(""), entities.Get<ILibrarian>(1).CloseAsync());
        }
        """,
        isValid: true).ShouldBeEmpty();

    [Theory]
    [InlineData(true, "return State;")]
    [InlineData(true, "return State.Items.Where(one => one > 1).Sum() + State.Number;")]
    [InlineData(true, "return State.Names.TryGetValue(Key, out var name) ? new { name } : null;")]
    [InlineData(true, "var sum = 0; foreach (var one in State.Items) sum += one; return sum;")]
    [InlineData(true, "return Outside.Use(State.Items.Count, State.Names[Key]);")]
    [InlineData(false, "State.Items.Add(1); return null;")]
    [InlineData(false, "return State.Number++;")]
    [InlineData(false, "State.Items[0] = 1; return null;")]
    [InlineData(false, "(State.Number, _) = (1, 2); return null;")]
    [InlineData(false, "var items = State.Items; items.Sort(); return null;")]
    [InlineData(false, "return Outside.Use(State.Items);")]
    [InlineData(false, "return Outside.Use(this);")]
    [InlineData(false, "return Interlocked.Increment(ref State.Field);")]
    [InlineData(false, "ref var field = ref State.Field; return field = 1;")]
    [InlineData(false, "return State.Lazy;")]
    [InlineData(false, "return State.Items.Select(State.Items.Remove).ToList();")]
    [InlineData(false, "return State.Items.Sum(_ => State.Number = 1);")]
    [InlineData(false, "return new S { Items = State.Items }.Items.RemoveAll(_ => true);")]
    [InlineData(false, "return Helper();")]
    [InlineData(false, "var same = State; same += 1; return same.Number;")]
    [InlineData(false, "State.Box.Inflate(1, 1); return 0;")]
    [InlineData(false, "var same = State; same++; return same.Number;")]
    [InlineData(true, "var number = State.Number; number += 1; return ++number;")]
    public void ReadOnlyMethod_IsPure_OnlyIfItCannotChangeTheState(bool isPure, string body)
    {
        var source = $$"""
            using System.Linq;
            public class S
            {
                public int Field;
                public int Number { get; set; }
                public int Lazy => Number++;
                public System.Drawing.Rectangle Box;
                public void operator +=(int more) => Number += more;
                public void operator ++() => Number++;
                public List<int> Items { get; set; } = [];
                public Dictionary<string, string> Names { get; set; } = [];
            }
            public static class Outside { public static object Use(params object[] values) => values; }
            public class A : Entity<S> { [ReadOnly] public object? M() { {{body}} } private int Helper() => State.Number++; }
            """;

        Generate(source, out var reported).SyntaxTrees.Last().ToString().Contains("IsPure = true", StringComparison.Ordinal).ShouldBe(isPure);

        reported.ShouldBeEmpty();
    }

    private static ImmutableArray<Diagnostic> Compile(string source, bool isValid = false)
    {
        var result = Generate(source, out var reported);
        reported.IsEmpty.ShouldBe(isValid, string.Join('\n', reported));
        return isValid ? [.. result.GetDiagnostics().Where(one => one.Severity >= DiagnosticSeverity.Warning)] : reported;
    }

    internal static T Load<T>(string name) =>
        (T)Assembly.LoadFrom(Path.Combine(AppContext.BaseDirectory, "Divvy.Entities.Generator.dll")).CreateInstance($"Divvy.Entities.Generator.{name}")!;

    internal static Compilation Generate(string source, out ImmutableArray<Diagnostic> reported)
    {
        var generator = Load<IIncrementalGenerator>("EntityGenerator");
        var compilation = CSharpCompilation.Create(
            "test", [CSharpSyntaxTree.ParseText(Usings + source)], References,
            new(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable));
        CSharpGeneratorDriver.Create(generator).RunGeneratorsAndUpdateCompilation(compilation, out var result, out reported);
        return result;
    }
}
