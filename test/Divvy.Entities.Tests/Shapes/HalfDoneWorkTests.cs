using System.Collections.Concurrent;
using Divvy.Entities.Protocol;
using Divvy.Entities.Tests.Fixtures;
using Divvy.StorageFormats;
using Divvy.TestKit;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests.Shapes;

[Trait("Category", "Slow")]
[Trait("Category", "Essential")]
public sealed class HalfDoneWorkTests
{
    private const string Stages = "public enum Stage { Open, Paid }";
    private const string Renumbered = "public enum Stage { Open, Paying, Paid }";
    private const string Item = "public record Item(int N, Stage Stage, int Extra = 3);";
    private const string Former = "public record ItemV1(int N, Stage Stage, int Extra); public record Item(int N, Stage Stage, string More = \"3\");";
    private const string Convert = "store.AddMigration<ItemV1, Item>(old => new(old.N, old.Stage, $\"{old.Extra}\")";

    /// <summary>Switches of the application, and the rows of its projection.</summary>
    private readonly ConcurrentDictionary<string, int> shared = [];
    private Compiler version = Compile(Stages + Item);

    [Theory]
    [InlineData(Stages + "public record Item(int N, Stage Stage, int Extra = 3, string Added = \"x\");")]
    [InlineData(Stages + "public record Item(int N, Stage Stage, int Extra = 3) { public Guid Computed => Guid.NewGuid(); }")]
    [InlineData(Stages + "public record Item(int N, Stage Stage);")]
    [InlineData(Stages + "public record Item(Stage Stage, int N, int Extra = 3);")]
    [InlineData(Renumbered + Item)]
    [InlineData(Stages + Item, ", int added = 5")]
    [InlineData(Stages + Former, "", Convert + ", item => new(item.N, item.Stage, int.Parse(item.More)))")]
    [InlineData(Stages + Former, "", Convert + ")", false)]
    public async Task Work_AcrossADeploymentAndARollback_ContinuesOnce(string types, string parameter = "", string declare = "", bool rollsBack = true)
    {
        Compiler[] versions = [Compile(types, parameter, declare), version];
        await using var world = await StartAsync();

        foreach (var (round, next) in versions.Take(rollsBack ? 2 : 1).Index())
        {
            shared["fails"] = 1;
            await CallAsync(world, "Count", $"done-{round}", 1);
            await Should.ThrowAsync<EntityException>(CallAsync(world, "Work", $"half-{round}", 1));
            await world.AdvanceAsync(TimeSpan.FromHours(1), times: 1);

            await DeployAsync(world, next);
            shared["fails"] = 0;
            await world.AdvanceAsync(TimeSpan.FromMinutes(1));

            (await CallAsync(world, "Count", $"done-{round}", 1)).ShouldBe(1);
            (await CallAsync(world, "Work", $"half-{round}", 1)).ShouldBe(1);
            (await Should.ThrowAsync<EntityException>(CallAsync(world, "Count", $"done-{round}", 2))).Failure.ShouldBe(EntityFailure.KeyReused);
            shared["job"].ShouldBe(round + 1);
        }
    }

    [Fact]
    public async Task Receipt_OfAnEarlierRelease_MatchesACallWithANewOptionalParameter()
    {
        await using var world = await StartAsync();
        KeepFullReceipts(world);
        await CallAsync(world, "Count", "k", 1);
        var (name, stored) = (await world.ValuesAsync("k", ValueKind.Once, "Tally")).Single();
        var earlier = new Receipt(Receipt.Parser.ParseFrom(stored.Bytes)) { RequestSketch = ByteString.Empty };
        await world.WriteAsync("k", ValueNames.Of("Tally", ValueKind.Once, name), new(earlier.ToByteArray(), stored.ExpiresMs));

        await DeployAsync(world, Compile(Stages + Item, ", int added = 5"));

        (await CallAsync(world, "Count", "k", 1)).ShouldBe(1);
        (await Should.ThrowAsync<EntityException>(CallAsync(world, "Count", "k", 2))).Failure.ShouldBe(EntityFailure.KeyReused);
    }

    [Fact]
    public async Task Receipt_OfADeletedEntity_LosesItsSketch()
    {
        await using var world = await StartAsync();
        KeepFullReceipts(world);
        await CallAsync(world, "Count", "k", 1);

        await (Task)version.Invoke("Delete", world.ClientFor("k"), "k")!;
        await world.Cluster.WaitForEntitiesAsync();

        Receipt.Parser.ParseFrom((await world.ValuesAsync("k", ValueKind.Once, "Tally")).Single().Value.Bytes).RequestSketch.ShouldBeEmpty();
    }

    [Fact]
    public async Task Projection_IsCopiedAgain_OnlyIfTheNumbersOfAnEnumChange()
    {
        var first = version;
        await using var world = await StartAsync();
        await CallAsync(world, "Count", "k", 1);

        await ShouldProjectAsync(Compile(Renumbered + Item), 2);
        await ShouldProjectAsync(first, 1);
        shared["row k"] = -1;
        await ShouldProjectAsync(Compile("public enum Stage { Open, Paid, Paying, Sent }" + Item), -1);

        async Task ShouldProjectAsync(Compiler next, int number)
        {
            await world.AdvanceAsync(TimeSpan.FromMinutes(1), times: 3);
            version = next;
            await world.Cluster.AddInstanceAsync();
            await world.Cluster.WaitForEntitiesAsync();
            await world.Cluster.Instances[0].DrainAsync();
            await world.Cluster.WaitForEntitiesAsync();
            await Eventually.Until(() => shared["row k"] == number, $"the number {number} in the row");
        }
    }

    /// <summary>As beside an owner of version 0.4.0.</summary>
    private static void KeepFullReceipts(World world) =>
        world.Cluster.OwnerOf("k").Services.GetRequiredKeyedService<EntityTransport>(World.Space).OlderInstances.ObserveOwner(EntityRequest.KeysProtocol - 1);

    private static Compiler Compile(string types, string parameter = "", string declare = "") => new Compiler().Add(types, $$"""
        public class Program
        {
            public static void Add(IServiceCollection all) => all.AddShardStore("demo", store => { {{declare}}; }).AddEntity<Tally>().AddEffect<Mail>()
                .AddEntityJob<Worker>("job", Recurrence.Every(TimeSpan.FromHours(1)), worker => worker.Work(Make(1)))
                .AddProjection<Tally>("rows").To(services => ActivatorUtilities.CreateInstance<Rows>(services));
            public static Task<int> Count(EntityClient all, string key, int n) => all.Get<Tally>(key).WithIdempotencyKey("k").CountAsync(Make(n), default);
            public static Task<int> Work(EntityClient all, string key, int n) => all.Get<Worker>(key).WithIdempotencyKey("k").WorkAsync(Make(n));
            public static Task Delete(EntityClient all, string key) => all.Get<Tally>(key).CloseAsync();
            private static Item Make(int n) => new(N: n, Stage: Stage.Paid);
        }
        public class Mail : Effect { public void Post() { } }
        public class Counted { public int Times { get; set; } public Stage Stage { get; set; } = Stage.Paid; }
        public class Tally : Entity<Counted>
        {
            public int Count(Item item, (Guid Effect, int Seen) after{{parameter}}) => ++State.Times;
            [ReadOnly] public int Peek(Item item) => State.Times;
            public void Close() => DeleteEntity();
        }
        public class Worker(EntityClient entities, IDictionary<string, int> shared) : Entity
        {
            public async Task<int> Work(Item item{{parameter}})
            {
                var tally = entities.Get<Tally>(Key + "/tally");
                var times = await tally.CountAsync(item, (Run<Mail>().Post().Id, await tally.PeekAsync(item)));
                return shared[Key] = shared["fails"] == 0 ? times : throw new TimeoutException();
            }
        }
        public class Rows(IDictionary<string, int> shared) : IProjection<Counted>
        {
            public async Task ApplyAsync(IReadOnlyList<EntityChange<Counted>> changes, CancellationToken token)
            {
                foreach (var change in changes.Where(one => !one.IsDeleted))
                    shared[$"row {change.Key}"] = (int)change.State.Stage;
            }
        }
        """);

    private Task<World> StartAsync() => World.StartAsync(1, more: services => version.AddTo(services.AddSingleton<IDictionary<string, int>>(shared)));

    private Task<int> CallAsync(World world, string method, string key, int number) => (Task<int>)version.Invoke(method, world.ClientFor(key), key, number)!;

    private async Task DeployAsync(World world, Compiler next)
    {
        await world.Cluster.Instances[0].CrashAsync();
        version = next;
        await world.Cluster.AddInstanceAsync();
        await world.Cluster.WaitForEntitiesAsync();
    }
}
