using System.Collections.Concurrent;
using Divvy.Entities.Tests.Fixtures;
using Divvy.StorageFormats;
using Divvy.TestKit;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests.Shapes;

/// <summary>The start does not check the parameters of a method that is only called, but a crash can leave a call of it half done.</summary>
[Trait("Category", "Slow")]
public sealed class InterruptedArgumentsTests
{
    private readonly ConcurrentDictionary<string, int> shared = [];
    private Compiler version = Compile("int amount, int fee");

    [Theory]
    [InlineData("int amount, int fee, int tip = 0", true)]
    [InlineData("int fee, int amount", false)]
    public async Task Call_InAVersionWithOtherParameters_FinishesUnlessItWouldBeMisread(string parameters, bool finishes)
    {
        await using var world = await World.StartAsync(1, more: services => version.AddTo(services.AddSingleton<IDictionary<string, int>>(shared)));
        _ = version.Invoke("Pay", world.ClientFor("k"));
        await Eventually.Until(() => shared.ContainsKey("began"), "the first run");
        await world.Cluster.Instances[0].CrashAsync();

        version = Compile(parameters);
        await world.Cluster.AddInstanceAsync();
        await world.Cluster.WaitForEntitiesAsync();

        shared.GetValueOrDefault("paid").ShouldBe(finishes ? 100 : 0);
        (await world.ValuesAsync("k", ValueKind.Parked, "Till")).Count.ShouldBe(finishes ? 0 : 1);
    }

    private static Compiler Compile(string parameters) => new Compiler().Add($$"""
        public class Program
        {
            public static void Add(IServiceCollection all) => all.AddEntity<Till>().AddEntity<Tally>();
            public static Task Pay(EntityClient all) => all.Get<Till>("k").PayAsync(amount: 100, fee: 1);
        }
        public class Tally : Entity<int> { public void Count() => State++; }
        public class Till(EntityClient entities, IDictionary<string, int> shared) : Entity
        {
            public async Task Pay({{parameters}}, CancellationToken token = default)
            {
                await entities.Get<Tally>(Key).CountAsync();
                if (shared.TryAdd("began", 1))
                    await Task.Delay(Timeout.Infinite, token);
                shared["paid"] = amount;
            }
        }
        """);
}
