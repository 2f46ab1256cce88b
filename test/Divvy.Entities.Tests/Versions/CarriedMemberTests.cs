using Divvy.Entities.Tests.Shapes;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests.Versions;

/// <summary>An older version passes on the members that only a newer one knows (E21).</summary>
[Trait("Category", "Slow")]
public sealed class CarriedMemberTests
{
    private const string Application = """
        public class Program
        {
            public static void Add(IServiceCollection services) =>
                services.AddShardStore("demo").AddEntity<Order>().AddEntity<Depot>().AddEffect<Courier>();

            public static async Task Write(EntityClient entities, string key, int step, DateTimeOffset until)
            {
                if (step == 1)
                    await entities.Get<Order>(key).PlaceAsync();
                else
                    await entities.Get<Order>(key).ShipAsync();
                if (step == 1)
                    return;
                await entities.Get<Depot>(key).KeepAsync("endpoint", await entities.Get<Order>(key).GetAsync());
                await entities.Get<Depot>("other").ResetAsync(await entities.Get<Order>(key).GetAsync());
                await entities.Get<Depot>(key).KeepAsync("after a reset", (await entities.Get<Depot>("other").AllAsync())["only"]);
                await entities.Get<Depot>(key).KeepAsync("query", (await entities.Get<Order>(key).CountAsync()).Single());
            }

            public static async Task<Dictionary<string, int>> Read(EntityClient entities, string key, int step)
            {
                var seen = await entities.Get<Depot>(key).AllAsync();
                seen["event"] = (await entities.Get<Order>(key).ReadEventsAsync(after: 0).FirstAsync()).Value;
                return seen.ToDictionary(one => one.Key, one => one.Value.Level());
            }
        }

        public class OrderState { public Address To { get; set; } }

        public class Order(EntityClient entities) : Entity<OrderState, Address>
        {
            public void Place() => State.To = Address.Make();
            [ReadOnly] public Address Get() => State.To;
            public IEnumerable<Address> Count() { var runs = 0; return Enumerable.Range(0, 1).Select(_ => ++runs == 1 ? new Address("", 1) : throw new("twice")); }

            public async Task Ship()
            {
                Publish(State.To);
                Send<Depot>(Key).Keep("message", State.To);
                Send<Depot>(Key).Keep("copy", State.To with { Number = 2 });
                Send<Depot>(Key).Keep("new", new("Elm Street", 1));
                Send<Depot>(Key).Fetch();
                Run<Courier>().Check(State.To).Then(Checked);
                await entities.Get<Depot>(Key).KeepAsync("call", State.To);
                State.To = State.To with { Street = "Birch Road" };
                Send<Depot>(Key).Keep("changed in the state", State.To);
            }

            public void Checked(Address result, Address argument)
            {
                Send<Depot>(Key).Keep("result of an effect", result);
                Send<Depot>(Key).Keep("argument of a handler", argument);
            }
        }

        public class Depot(EntityClient entities) : Entity<Dictionary<string, Address>>
        {
            public void Keep(string place, Address address) => State[place] = address;
            public void Reset(Address address) { ClearState(); State["only"] = address; }
            public async Task Fetch() => State["result"] = await entities.Get<Order>(Key).GetAsync();
            [ReadOnly] public Dictionary<string, Address> All() => State;
        }

        public class Courier : Effect { public Address Check(Address address) => address; }
        """;

    private static readonly string[] places =
        ["message", "copy", "call", "result", "endpoint", "event", "result of an effect", "argument of a handler", "after a reset", "changed in the state"];

    [Fact]
    public async Task Object_ThatARolledBackVersionSends_KeepsItsNewerMember()
    {
        var older = Compile("""(string Street, int Number) { public static Address Make() => new("", 1); public int Level() => -1; }""");
        var newer = Compile(
            """(string Street, int Number, int Floor = 0) { public static Address Make() => new("Oak Lane", 1, 7); public int Level() => Floor; }""");
        await using var deployment = new Deployment(older);
        await deployment.StartAsync();

        await newer.WriteAsync(await SwitchToAsync(newer), "k", 1, default);
        await older.WriteAsync(await SwitchToAsync(older), "k", 2, default);
        await deployment.Cluster.WaitForEntitiesAsync();
        var floors = await newer.ReadAsync(await SwitchToAsync(newer), "k", 3);

        floors.Select(one => $"{one.Key}={one.Value}").ShouldBe([.. places.Select(place => $"{place}=7"), "new=0", "query=0"], ignoreOrder: true);

        async Task<EntityClient> SwitchToAsync(CompiledVersion version)
        {
            await deployment.ReplaceAsync(version);
            return deployment.Cluster.Instances[0].Services.GetRequiredService<EntityClient>();
        }
    }

    private static CompiledVersion Compile(string address) => new(new Compiler().Add($"{Application} public record Address{address}"));
}
