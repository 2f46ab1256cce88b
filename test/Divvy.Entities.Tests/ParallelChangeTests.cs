using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Divvy.Entities.Tests;

public sealed class ParallelChangeTests
{
    [Theory]
    [InlineData("Task.Run", "await Task.Run(() => State.Sum++);")]
    [InlineData("Task.Run", "await Task.Run(async () => { await Task.Yield(); State = new(); });")]
    [InlineData("Task.Run", "Action add = () => State.Sum++; await Task.Run(add);")]
    [InlineData("Task.Run", "await Task.Run(() => all.ForEach(one => State.Sum += one));")]
    [InlineData("TaskFactory.StartNew", "await Task.Factory.StartNew(() => State.Sum = 1);")]
    [InlineData("Parallel.For", "Parallel.For(0, 9, one => State.Items[one] = 1);")]
    [InlineData("Parallel.ForEach", "Parallel.ForEach(all, one => State.Items.Add(one));")]
    [InlineData("Parallel.ForEachAsync", "await Parallel.ForEachAsync(all, async (one, _) => State.Sum += await other.ReadAsync());")]
    [InlineData("Parallel.Invoke", "Parallel.Invoke(() => { }, () => State.Sum--);")]
    [InlineData("Parallel.Invoke", "Parallel.Invoke([() => State.Sum--]);")]
    [InlineData("ParallelEnumerable.ForAll", "all.AsParallel().ForAll(one => State.Sum += one);")]
    [InlineData("ParallelEnumerable.Select", "_ = (from one in all.AsParallel() select State.Sum += one).ToList();")]
    [InlineData("ThreadPool.QueueUserWorkItem", "ThreadPool.QueueUserWorkItem(_ => State.Sum++);")]
    [InlineData("new Thread", "new Thread(() => State.Sum++).Start();")]
    [InlineData("new Thread", "new Thread(new ThreadStart(() => State.Sum++)).Start();")]
    [InlineData("Task.ContinueWith", "await other.ReadAsync().ContinueWith(read => State.Sum = read.Result);")]
    [InlineData("Task.ContinueWith", "await Task.Delay(1).ContinueWith(_ => State.Sum++, TaskScheduler.Default);")]
    [InlineData("LibraryPolicy.RetryAsync", "await Task.WhenAll(all.Select(async _ => await Policy.RetryAsync(async () => State.Sum += await other.ReadAsync())));")]
    [InlineData("timer", "using var timer = new Timer(_ => State.Sum++, null, 0, 1);")]
    [InlineData("timer", "TimeProvider.System.CreateTimer(_ => State.Sum++, null, default, default);")]
    [InlineData("timer", "new System.Timers.Timer().Elapsed += (_, _) => State.Sum++;")]
    public async Task Change_InADelegateThatLeavesTheThread_IsReportedWithItsCause(string cause, string body) =>
        (await FindAsync(body)).ShouldHaveSingleItem().GetMessage().ShouldContain(cause);

    [Theory]
    [InlineData("(State.Sum, _) = (1, 2)")]
    [InlineData("State.Child?.Items.Clear()")]
    [InlineData("Interlocked.Increment(ref State.Field)")]
    [InlineData("items.Add(1)")]
    [InlineData("State.Add(1)")]
    [InlineData("Add(1)")]
    [InlineData("Local()")]
    [InlineData("Log.AddAsync(1)")]
    [InlineData("Prices.RemoveAsync(1)")]
    [InlineData("Send<A>(Key)")]
    [InlineData("ClearState()")]
    [InlineData("NewId()")]
    public async Task Change_OfAnyKind_IsReportedAtItsPlace(string change)
    {
        var found = await FindAsync($"var items = State.Items; void Local() => Add(1); await Task.Run(() => {{ {change}; }});");

        var place = found.ShouldHaveSingleItem().Location;
        change.ShouldEndWith(place.SourceTree!.GetText().ToString(place.SourceSpan));
    }

    [Theory]
    [InlineData("Parallel.ForEach(all, Add);")]
    [InlineData("Parallel.ForEach(all, State.Items.Add);")]
    [InlineData("await Task.Run(() => Parallel.ForEach(all, one => State.Items.Add(State.Sum++)));")]
    public async Task Change_InAMethodGroupOrNested_IsReportedOnce(string body) => (await FindAsync(body)).Count.ShouldBe(1);

    [Theory]
    [InlineData("await Task.WhenAll(all.Select(async one => { await Task.Delay(one).ConfigureAwait(false); State.Sum++; }));")]
    [InlineData("await Task.WhenAll(all.Select(async one => State.Sum += await other.ReadAsync().ConfigureAwait(false)));")]
    [InlineData("await Task.WhenAll(all.Select(async one => { await Task.Delay(one).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); Add(1); }));")]
    [InlineData("await Task.WhenAll(all.Select(async one => { while (one-- > 0) { State.Sum++; await Task.Delay(1).ConfigureAwait(false); } }));")]
    [InlineData("await Task.WhenAll(all.Select(async _ => { await foreach (var one in Stream().ConfigureAwait(false)) State.Sum += one; }));")]
    [InlineData("await Task.WhenAll(B(), B()); async Task B() { await Task.Delay(1).ConfigureAwait(false); State.Sum++; }")]
    [InlineData("await Task.WhenAll(all.Select(B)); async Task B(int one) { await Task.Delay(one).ConfigureAwait(false); State.Sum++; }")]
    [InlineData("await Task.WhenAll(all.Select(_ => B())); async Task B() { await Task.Delay(1).ConfigureAwait(false); State.Sum++; }")]
    [InlineData("await Task.WhenAll(all.Select(async _ => await B())); async Task B() { await Task.Delay(1).ConfigureAwait(false); State.Sum++; }")]
    [InlineData("var b = async () => { await Task.Delay(1).ConfigureAwait(false); State.Sum++; }; await Task.WhenAll(b(), b());")]
    public async Task Change_AfterConfigureAwaitInABranch_IsReported(string body) =>
        (await FindAsync(body)).ShouldHaveSingleItem().GetMessage().ShouldContain("after ConfigureAwait(false)");

    [Theory]
    [InlineData("all.ForEach(one => State.Sum += one);")]
    [InlineData("await Task.Delay(1).ConfigureAwait(false); State.Sum++; all.ForEach(one => State.Sum += one);")]
    [InlineData("foreach (var one in all) State.Sum += await other.ReadAsync().ConfigureAwait(false);")]
    [InlineData("await B().ConfigureAwait(false); await B(); async Task B() { await Task.Delay(1).ConfigureAwait(false); State.Sum++; await B(); }")]
    [InlineData("var b = async () => { await Task.Delay(1).ConfigureAwait(false); State.Sum++; }; await b();")]
    [InlineData("await Retry(async () => { await Task.Delay(1).ConfigureAwait(false); State.Sum++; });")]
    [InlineData("await Task.WhenAll(all.Select(async one => { await Task.Delay(one); State.Sum++; })).ConfigureAwait(false);")]
    [InlineData("await Task.WhenAll(all.Select(async one => { await Task.Delay(one).ConfigureAwait(true); State.Sum++; }));")]
    [InlineData("await Task.WhenAll(all.Select(async one => { await Task.Delay(one).ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext); State.Sum++; }));")]
    [InlineData("await Task.WhenAll(all.Select(async one => { State.Sum++; await Log.AddAsync(one).ConfigureAwait(false); }));")]
    [InlineData("await Task.WhenAll(all.Select(async _ => State.Sum += await B())); async Task<int> B() => await other.ReadAsync().ConfigureAwait(false);")]
    [InlineData("State.Sum = await Task.Run(() => State.Items.Sum() + State.Total() + Read());")]
    [InlineData("State.Items.AddRange(all.AsParallel().Select(one => one * 2));")]
    [InlineData("all.AsParallel().AsSequential().Select(one => State.Sum += one).ToList();")]
    [InlineData("await Task.Run(async () => all.Add((int)await Log.CountAsync()));")]
    [InlineData("var copy = State.Items.ToList(); var sum = State.Sum; await Task.Run(() => { copy.Add(1); sum++; new S { Sum = 1 }.Add(1); });")]
    [InlineData("var items = State.Items; items = []; await Task.Run(() => items.Add(1));")]
    [InlineData("await Task.Delay(1).ContinueWith(_ => State.Sum++, TaskScheduler.FromCurrentSynchronizationContext());")]
    [InlineData("await Task.Factory.StartNew(_ => { }, State.Sum++);")]
    [InlineData("await Policy.RetryAsync(async () => State.Sum += await other.ReadAsync());")]
    [InlineData("await Task.WhenAll(all.Select(_ => Task.Delay(1).ContinueWith(_ => State.Sum++, TaskScheduler.FromCurrentSynchronizationContext())));")]
    public async Task Code_ThatIsSequentialOrChangesNothing_IsNotReported(string body) => (await FindAsync(body)).ShouldBeEmpty();

    [Theory]
    [InlineData("Task.Delay", "await Task.Delay(one); NewId();")]
    [InlineData("Task.Delay", "await Task.Delay(one); client.NewId();")]
    [InlineData("Task.Delay", "while (one-- > 0) { NewId(); await Task.Delay(1); }")]
    [InlineData("Stream.FlushAsync", "await System.IO.Stream.Null.FlushAsync().WaitAsync(TimeSpan.Zero); NewId();")]
    [InlineData("SemaphoreSlim.WaitAsync", "await new SemaphoreSlim(1).WaitAsync(); NewId();")]
    [InlineData("RetryAsync", "await Policy.RetryAsync(async () => await other.ReadAsync()); NewId();")]
    [InlineData(null, "var id = NewId(); await Task.Delay(one);")]
    [InlineData(null, "await other.ReadAsync().WaitAsync(TimeSpan.Zero); await Log.CountAsync(); NewId();")]
    [InlineData(null, "await Task.WhenAll(other.ReadAsync()); await Task.Yield(); await Retry(null!); NewId();")]
    public async Task NewId_InABranch_IsReportedAfterAWaitForALibrary(string? wait, string branch)
    {
        var found = await FindAsync($"EntityClient client = null!; await Task.WhenAll(all.Select(async one => {{ {branch} }}));", "DIVVY015");

        found.Count.ShouldBe(wait is null ? 0 : 1);
        found.ShouldAllBe(one => one.GetMessage(null).Contains(wait!));
    }

    [Fact]
    public async Task NewId_InSequentialCode_IsNotReported() =>
        (await FindAsync("await Task.Delay(1); NewId(); await Retry(async () => { await Task.Delay(1); NewId(); });", "DIVVY015")).ShouldBeEmpty();

    [Fact]
    public async Task Collection_OfAMethodsTypeParameter_IsReported()
    {
        var found = await FindAsync("object Open<T>() => GetList<List<T[]>>(\"a\"); Open<int>(); GetList<int>(\"b\");", "DIVVY016");

        found.ShouldHaveSingleItem().GetMessage().ShouldContain("type parameter T");
    }

    [Theory]
    [InlineData("GetList<int>(Fixed);", 1)]
    [InlineData("GetList<int>($\"{DayOfWeek.Monday}\");", 1)]
    [InlineData("object Open([System.Runtime.CompilerServices.CallerMemberName] string name = \"\") => GetList<int>(name); Open();", 1)]
    [InlineData("GetList<int>(nameof(DayOfWeek.Monday)); GetList<int>($\"day-{all[0]}\"); GetList<int>(\"of-\" + Key);", 0)]
    [InlineData("var name = $\"day-{Key}\"; GetList<int>(name); GetList<int>(all.Count > 0 ? \"a\" : \"b\"); GetList<int>(string.Concat(\"a\", Key));", 3)]
    public async Task Collection_WhoseNameIsInTheCodeButNoConstant_IsReported(string body, int expected) =>
        (await FindAsync(body, "DIVVY016")).Count.ShouldBe(expected);

    [Theory]
    [InlineData("GetList(\"a\", State.Items.ToList());", 1)]
    [InlineData("GetList<int>(\"a\", [.. State.Items]);", 1)]
    [InlineData("int[] array = []; GetList(\"a\", array);", 1)]
    [InlineData("GetList(\"a\", State.Items); GetList(\"b\", State.Child?.Items);", 0)]
    public async Task Collection_WhoseFormerMemberCannotBeEmptied_IsReported(string body, int expected) =>
        (await FindAsync(body, "DIVVY016")).Count.ShouldBe(expected);

    private static async Task<List<Diagnostic>> FindAsync(string body, string id = "DIVVY014")
    {
        var source = $$"""
            using System.Linq;
            using Policy = Divvy.Entities.Tests.Fixtures.LibraryPolicy;
            public class S
            {
                public int Field;
                public int Sum { get; set; }
                public S? Child { get; set; }
                public List<int> Items { get; set; } = [];
                public void Add(int one) => Items.Add(one);
                public int Total() { var total = 0; foreach (var one in Items) total += one; return total; }
            }
            public class E : Effect { private int count; public Task M() => Task.Run(() => count++); }
            public class A : Entity<S>
            {
                private static readonly string Fixed = "fixed";
                private EntityList<int> Log => GetList<int>("log");
                private EntityDictionary<int, int> Prices => GetDictionary<int, int>("prices");
                public int Read() => State.Sum > 0 ? Read() : 0;
                private void Add(int one) => State.Sum += one;
                private static Task Retry(Func<Task> run) => run();
                private static IAsyncEnumerable<int> Stream() => null!;
                private async Task M(EntityRef<A> other, List<int> all) { {{body}} }
            }
            """;
        var analyzer = GeneratorTests.Load<DiagnosticAnalyzer>(id is "DIVVY016" ? "UnrecordedItemsAnalyzer" : "ParallelChangeAnalyzer");
        var library = MetadataReference.CreateFromFile(typeof(Fixtures.LibraryPolicy).Assembly.Location);

        var found = await GeneratorTests.Generate(source, out _).AddReferences(library).WithAnalyzers([analyzer]).GetAllDiagnosticsAsync();

        found.Where(one => one.Severity == DiagnosticSeverity.Error || one.Id.StartsWith("AD", StringComparison.Ordinal)).ShouldBeEmpty();
        return [.. found.Where(one => one.Id == id && one.Severity == DiagnosticSeverity.Warning)];
    }
}
