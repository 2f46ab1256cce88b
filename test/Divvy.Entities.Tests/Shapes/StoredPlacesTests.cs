using System.Reflection;
using Divvy.Client.Calls;
using Divvy.Client.Storage;
using Divvy.Entities.Tests.Fixtures;
using Divvy.StorageFormats.Shapes;
using Divvy.Testing;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging;

namespace Divvy.Entities.Tests.Shapes;

public sealed class StoredPlacesTests
{
    private const string HostsA = "public class Program { public static void Add(IServiceCollection all) => all.AddEntity<A>(); }";

    [Fact]
    public async Task Places_OfAClassAndAnEffect_HaveTheirTypes()
    {
        var places = await PlacesAsync(new Compiler().Add("""
            public class Program { public static void Add(IServiceCollection all) => all.AddEntity<A>().AddEntity<B>().AddEffect<C>(); }
            public class D(int code) : Exception { public int Code => code; }
            [EntityKey<Guid>] public class A : Entity<long, string?>
            {
                public Task<(int A, string? B)?> MAsync(FinalFailure failure, object? any, List<string?>? list = null, CancellationToken token = default) => null!;
            }
            public class B : Entity;
            public class C : Effect { [Throws<D>] public int Do(decimal total) => 0; }
            """));

        places.Where(one => one.Place.Owner.Length == 1).Select(one => $"{one.Place.Kind} {one.Place.Path} {one.Type}").ShouldBe(
        [
            "State A Int64", "State B ", "Key A Guid", "Key B String", "Events A String", "Arguments A.M FinalFailure!, Object!, List<String>",
            "Result A.M Nullable<ValueTuple<Int32,String>>", "Effect C.Do Decimal!", "Exception D Int32",
        ]);
    }

    [Fact]
    public async Task Arguments_AreStored_OnlyIfCodeNamesTheMethodForLater()
    {
        string[] stored =
        [
            "Sent", "Timed", "Unbound", "Local", "Helped", "Maybe", "Group", "Guarded", "Failed", "Done", "Lost", "Job", "Batched", "Passed", "Remote", "Chained",
        ];
        var application = new Compiler().Add("""
            [EntityName("A")] public interface IFar : IEntityContract { [EntityName("Remote")] void Renamed(int n); }
            public class Far : Entity { public void Go() => Send<IFar>("k").Renamed(1); }
            """).Add("""
            public class Base : Entity { public void Inherited() => Schedule<Base>("t", Now).Inherited(); }
            """).Add($$"""
            public class Mail : Effect { public int Post() => 0; }
            public class Other : Entity { public void Called() => Send<Other>("k").Called(); }
            public class A(EntityClient entities) : Base
            {
                {{string.Concat(stored.Select(name => $"public void {name}(int n = 0) {{ }}"))}}
                public string Called() => "";
                public Task WaitAsync() => null!;
                public async Task Go()
                {
                    Send<A>("k").Sent();
                    Send<A>("k").Wait();
                    Schedule<A>("t", Now).Timed();
                    Send<A>(await entities.Get<A>("k").CalledAsync()).Unbound();
                    var sender = Send<A>("k");
                    sender.Local();
                    Next().Helped();
                    sender?.Maybe();
                    new List<int>().ForEach(sender.Group);
                    Send<A>("k").OnFailure(Failed).Guarded();
                    Run<Mail>().Post().Then(Done, onFailure: this.Lost);
                    Run<Mail>().Post().Then(Done, null).OnFailure(Chained);
                    this.Called();
                }
                private EntitySender<A> Next() => Send<A>("k");
            }
            """, """
            public class Program
            {
                public static void Add(IServiceCollection all) => all.AddEntityJob<A>("k", Recurrence.Cron("0 0 1 1 *"), a => a.Job());
                public static void Fill(EntityBatch<A> batch) => batch.Add("k", new(1), (a) => { a.Batched(); });
            }
            """, "public static class Routes { public static void Pass(EntitySender<A> a) => a.Passed(); }");

        (await StoredMethodsAsync(application)).ShouldBe([.. stored, "Inherited", "Wait"], ignoreOrder: true);
    }

    [Fact]
    public async Task Arguments_OfAClassWithAHandlerInAVariable_AreAllStored() => (await StoredMethodsAsync(new Compiler().Add(HostsA, """
        public class A : Entity
        {
            public void Go() { Delegate handler = Failed; Send<A>("k").OnFailure(handler).Go(); }
            public void Failed() { }
            [ReadOnly] public void Read() { }
        }
        """))).ShouldBe(["Failed", "Go"]);

    [Fact]
    public async Task Items_OfAnyTypeAndName_AreFound()
    {
        var places = await PlacesAsync(new Compiler().Add("""
            public abstract class Base<TKey, T> : Entity where TKey : notnull
            {
                private record Row(T Value);
                protected object Open() => (GetDictionary<TKey, List<T[]>>("generic"), GetList<Row>("rows"), GetList<(T Value, int Count)>("pairs"));
                protected object Unknown<TItem>() => GetList<TItem>("unknown");
            }
            """).Add(HostsA, """
            file record Local;
            public class A : Base<long, Guid>
            {
                private const string Name = "named";
                private record Hidden(int N);
                private object Open(string part) => (
                    GetList<Hidden>(Name), this.GetDictionary<(string, int), string?>($"{Name}-{part}{part}"), GetList<Local>("local"),
                    GetList(former: new List<byte>(), name: "moved." + part), GetList<int>(part), GetDictionary<int, bool>(part));
            }
            """));

        places.Where(one => one.Place is { Kind: PlaceKind.Items, Owner: "A" }).Select(one => $"{one.Place.Name}: {one.Place.Format} of {one.Type.Split("__")[^1]}").ShouldBe(
        [
            "*(Boolean): dictionary with integer keys of Boolean", "*(Int32): list of Int32", "generic: dictionary with integer keys of List<Guid[]>",
            "local: list of Local", "moved.*: list of Byte", "named: list of Hidden", "named-*: dictionary with (String, integer) keys of String",
            "pairs: list of ValueTuple<Guid,Int32>", "rows: list of Base+Row<Int64,Guid>",
        ]);
        places.Where(one => one.Place.EmptiesMember).Select(one => one.Place.Name).ShouldBe(["moved.*"]);
    }

    [Fact]
    public async Task Values_OfOwnTypes_AreFound_AlsoInAnAssemblyThatIsNotLoaded()
    {
        var places = await PlacesAsync(new Compiler().Add("""
            namespace Library;
            internal record Twin;
            public class Reader { public object? Read(ShardStore store) => store.Get<Twin>("k"); }
            """).Add(HostsA, """
            [assembly: StoredValue(typeof(Renamed), Name = "Former")]
            public class A : Entity { public string Name() => ""; }
            public record Twin; public record Inferred; public record Element; public record Renamed; public record Result; public record Late;
            public record Box<T>; public enum Color; public record Paired;
            public class Use
            {
                private record Hidden;
                public async Task Run<T>(ShardStore store, EntityRef<A> a)
                {
                    await store.SetAsync("k", new Inferred());
                    await store.SetAsync("k", new { Anonymous = 1 });
                    await store.SetAsync("k", (First: new Paired(), Second: 2));
                    await store.SetAsync(await a.NameAsync(), new Late());
                    await store.UpdateAsync<Dictionary<Color, Element[]>>("k", all => all!);
                    await store.TransactAsync("k", one => { one.Set("k", new Twin()); return new Result(); });
                    _ = (store?.Get<Renamed?>("k"), store.WatchAsync<Box<int>>("k"), store.Get<Box<T>>("k"), store.Get<Hidden>("k"), store.Get<Uri>("k"));
                }
            }
            """));

        places.Where(one => one.Place.Kind == PlaceKind.Value).Select(one => one.Place.Owner)
            .ShouldBe(["Box<Int32>", "Color", "Element", "Former", "Inferred", "Late", "Library.Twin", "Paired", "global::Twin"]);
    }

    [Fact]
    public void Assemblies_WithoutEntities_BeginWithTheApplication()
    {
        var application = typeof(Account).Assembly;

        Find(application.GetName().Name!).ShouldBe([application]);
        Find("no assembly, at/all").ShouldBe([Assembly.GetEntryAssembly()!]);

        static List<Assembly> Find(string name)
        {
            using var services = new ServiceCollection().AddSingleton<IHostEnvironment>(new HostingEnvironment { ApplicationName = name }).BuildServiceProvider();
            return [.. StoringAssemblies.Of(services, [])];
        }
    }

    [Fact]
    public void Values_WithAMistakeInAnAttribute_AreRejected()
    {
        Should.Throw<InvalidOperationException>(() => ValuePlaces.Of([new(typeof(List<>))])).Message.ShouldContain("type arguments");
        Should.Throw<InvalidOperationException>(() => ValuePlaces.Of([new(null!)]));
        Should.Throw<InvalidOperationException>(() => ValuePlaces.Of([new(typeof(Uri)) { Name = "N" }, new(typeof(Guid)) { Name = "N" }]))
            .Message.ShouldContain("the name N");
    }

    [Fact]
    public void Places_OfAnOlderGenerator_AreThoseThatAreKnown()
    {
        var declared = DeclaredException.Of<RankException>((_, _) => { }, _ => new());
        EntityType.Describe<Older>("Older", new EntityMethod("M", false, (_, _) => default) { Failures = new(null, [], [declared]) });

        EntityPlaces.OfCalls(EntityType.Of<Older>()).ShouldHaveSingleItem().Type.ShouldBe(typeof(Guid));
        EntityType.Of<Older>().StateType.ShouldBe(typeof(int));
    }

    [Fact]
    public void ExceptionMember_ThatTheWriterLacks_HasItsDefault() =>
        new ExceptionMembers(new(), "", new JsonCallSerializer()).Get<int>("Added").ShouldBe(0);

    [Fact]
    public void Generator_AfterAnUnrelatedEdit_KeepsItsOutput_AndToleratesBrokenCode()
    {
        var compilation = new Compiler().Parse("""class A : Entity { void M() { GetList<int>("a"); GetList<Gone>(); GetList(); Send<Gone>().X(); Run<>().Then(,); this?. } }""");
        var driver = Compiler.CreateDriver().RunGenerators(compilation);

        var result = driver.RunGenerators(compilation.AddSyntaxTrees(CSharpSyntaxTree.ParseText("class B;"))).GetRunResult().Results.Single();

        result.Exception.ShouldBeNull();
        result.TrackedOutputSteps[WellKnownGeneratorOutputs.ImplementationSourceOutput].Single().Outputs.Single().Reason.ShouldBe(IncrementalStepRunReason.Cached);
    }

    private static async Task<IEnumerable<string>> StoredMethodsAsync(Compiler application) => (await PlacesAsync(application))
        .Where(one => one.Place is { Kind: PlaceKind.Arguments, Owner: "A", IsTransient: false }).Select(one => one.Place.Name);

    private static async Task<IEnumerable<(Place Place, string Type)>> PlacesAsync(Compiler application)
    {
        await using var cluster = await TestCluster.StartAsync<Account>(1, options => options.ConfigureWebHost = host =>
            host.ConfigureServices(services => application.AddTo(services.AddLogging(logging => logging.ClearProviders()))));
        var build = cluster.Instances[0].Services.GetRequiredKeyedService<OpenShards>(World.Space).Shapes.Build;
        var types = ShapeIndex.Of(build);
        ShapeFile.Parse(ShapeFile.Write(build)).ShouldBe(build);
        return build.Places.Select(place => (place, TextOf(place)));

        string TextOf(Place place) => place.Kind is PlaceKind.Arguments or PlaceKind.Effect or PlaceKind.Exception
            ? string.Join(", ", types[place.Type].Members.Select(member => types[member.Type].Text + (member.IsRequired ? "!" : "")))
            : types.Types.GetValueOrDefault(place.Type)?.Text ?? "";
    }

    private abstract class Older : Entity<int, Guid>;
}
