using Divvy.TestKit;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests.Versions;

/// <summary>Work that an older owner cannot run waits for the end of the rollout, however long that takes.</summary>
[Trait("Category", "Slow")]
public sealed class LongRolloutTests
{
    private const string Older = """
        public class Program
        {
            public static void Add(IServiceCollection services) => services.AddShardStore("demo").AddEntity<Box>();
        }

        public class Box : Entity<int> { [ReadOnly] public int Count() => State; }
        """;

    private const string Newer = """
        public class Program
        {
            public static void Add(IServiceCollection services) => services.AddShardStore("demo").AddEntity<Box>();

            public static Task Write(EntityClient entities, string key, int count, DateTimeOffset until) => entities.Get<Box>(key).PostAsync(count);

            public static async Task<Dictionary<string, int>> Read(EntityClient entities, string key, int count)
            {
                var counts = new Dictionary<string, int>();
                for (var index = 0; index < count; index++)
                    counts[$"box-{index}"] = await entities.Get<Box>($"box-{index}").CountAsync();
                return counts;
            }
        }

        public class Box : Entity<int>
        {
            [ReadOnly] public int Count() => State;

            public void Post(int count)
            {
                for (var index = 0; index < count; index++)
                    Send<Box>($"box-{index}").Mark();
            }

            public void Mark() => State++;
        }
        """;

    [Fact]
    public async Task Message_ThatWritesAWiderValue_IsAppliedAfterTheRollout()
    {
        const string Wide = """
            public class Program
            {
                public static void Add(IServiceCollection services) => services.AddShardStore("demo").AddEntity<Box>();

                public static Task Write(EntityClient entities, string key, int count, DateTimeOffset until) => entities.Get<Box>(key).PostAsync();

                public static async Task<Dictionary<string, int>> Read(EntityClient entities, string key, int count) =>
                    new() { [key] = await entities.Get<Box>(key).CountAsync() };
            }

            public class Total { public long N { get; set; } }

            public class Box : Entity<Total>
            {
                [ReadOnly] public int Count() => Math.Sign(State.N);

                public void Post() => Send<Box>(Key).Fill();

                public void Fill() => State.N = int.MaxValue + 1L;
            }
            """;
        var newer = CompiledVersion.Of(Wide);
        await using var deployment = new Deployment(CompiledVersion.Of(Wide.Replace("long N", "int N").Replace(" + 1L", "")));
        await deployment.StartAsync();
        await deployment.AddWithoutLoadAsync(newer);
        var cluster = deployment.Cluster;
        var client = cluster.Instances[1].Services.GetRequiredService<EntityClient>();
        var key = Enumerable.Range(0, 100).Select(number => $"box-{number}").First(one => cluster.OwnerOf(one) == cluster.Instances[1]);

        await newer.WriteAsync(client, key, 0, default);
        await deployment.AdvanceAsync(steps: 30);
        await cluster.Instances[0].DrainAsync();

        await Eventually.Until(
            async () =>
            {
                await deployment.AdvanceAsync(steps: 1);
                return (await newer.ReadAsync(client, key, 0))[key] == 1;
            },
            "the wider value");
    }

    [Fact]
    public async Task Messages_ToANewMethod_AreAppliedAfterARolloutOfTenMinutes()
    {
        const int Boxes = 12;
        var newer = CompiledVersion.Of(Newer);
        await using var deployment = new Deployment(CompiledVersion.Of(Older));
        await deployment.StartAsync();
        await deployment.AddWithoutLoadAsync(newer);
        var cluster = deployment.Cluster;
        var client = cluster.Instances[1].Services.GetRequiredService<EntityClient>();
        var sender = Enumerable.Range(0, 100).Select(number => $"sender-{number}").First(key => cluster.OwnerOf(key) == cluster.Instances[1]);

        await newer.WriteAsync(client, sender, Boxes, default);
        await deployment.AdvanceAsync(steps: 20);
        (await newer.ReadAsync(client, "", Boxes)).Values.ShouldContain(0);
        await cluster.Instances[0].DrainAsync();
        await deployment.AdvanceAsync(steps: 1);

        (await newer.ReadAsync(client, "", Boxes)).Values.ShouldAllBe(count => count == 1);
    }
}
