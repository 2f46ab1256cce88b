using Divvy.Entities.Tests.Fixtures;
using Divvy.StorageFormats;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>Work that is repeated after its writes were lost has its former identifiers (E28).</summary>
public sealed class CauseTests
{
    private static readonly TimeSpan minute = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData("timer", 2)]
    [InlineData("timer send send", 2)]
    [InlineData("timer twice", 4)]
    [InlineData("timer call", 4)]
    [InlineData("timer keyed", 2, 7200)]
    [InlineData("timer timer timer", 2)]
    [InlineData("timer every", 4)]
    [InlineData("timer result", 3)]
    [InlineData("timer failure", 2)]
    [InlineData("every send", 6)]
    public async Task Effects_OfATimerThatIsRestoredLater_HaveTheirFormerIdentifiers(string path, int effects, int secondsLater = 20)
    {
        await using var lost = await StartAsync();
        await lost.ClientFor("r").Get<Relay>("r").FollowAsync(path.Split(' '));
        var backup = (await lost.ValuesAsync("r", ValueKind.Timer, nameof(Relay)))["next"];
        await lost.AdvanceAsync(minute, times: 3);

        await using var restored = await StartAsync();
        await restored.AdvanceAsync(TimeSpan.FromSeconds(secondsLater));
        await restored.WriteAsync("r", ValueNames.Of(nameof(Relay), ValueKind.Timer, "next"), backup);
        await restored.AdvanceAsync(minute, times: 3);

        IdsOf(lost).Count.ShouldBe(effects);
        IdsOf(restored).ShouldBe(IdsOf(lost));
    }

    [Theory]
    [InlineData("/request")]
    [InlineData("/call")]
    public async Task Effects_OfAKeyWhoseRecordIsLost_HaveTheirFormerIdentifiersUntilTheRetentionEnds(string path)
    {
        await using var lost = await StartAsync();
        await using var restored = await StartAsync();

        await PostAsync(lost, "one");
        await PostAsync(restored, "one");

        IdsOf(restored).ShouldBe(IdsOf(lost));
        await PostAsync(restored, "another");
        await restored.AdvanceAsync(TimeSpan.FromHours(2));
        await PostAsync(restored, "one");
        IdsOf(restored).Count.ShouldBe(6);

        Task PostAsync(World world, string key) => PostAndWaitAsync(world, path, key);
    }

    [Theory]
    [InlineData("/request")]
    [InlineData("/call")]
    public async Task Effects_OfAUniqueKeyWhoseRecordIsLost_HaveTheirFormerIdentifiersAtAnyTime(string path)
    {
        await using var lost = await StartAsync(options => options.HasUniqueIdempotencyKeys = true);
        await using var restored = await StartAsync(options => options.HasUniqueIdempotencyKeys = true);

        await PostAndWaitAsync(lost, path, "one");
        await restored.AdvanceAsync(TimeSpan.FromHours(5));
        await PostAndWaitAsync(restored, path, "one");

        IdsOf(restored).ShouldBe(IdsOf(lost));
        await PostAndWaitAsync(restored, path, "another");
        IdsOf(restored).Count.ShouldBe(4);
    }

    [Fact]
    public void OfKey_AfterTheRetention_AlwaysDiffersAndAfterAMinuteSeldom()
    {
        var random = new Random(1);
        var retention = TimeSpan.FromHours(1);
        var changes = 0;
        for (var key = 0; key < 10_000; key++)
        {
            var nowMs = random.NextInt64(1L << 41);
            var first = After(TimeSpan.Zero);
            After(retention - (2 * minute)).ShouldNotBe(first);
            changes += After(minute) == first ? 0 : 1;

            ByteString After(TimeSpan delay) => Causes.OfKey($"{key}", nowMs + (long)delay.TotalMilliseconds, retention);
        }

        changes.ShouldBeInRange(150, 250);
    }

    private static List<Guid> IdsOf(World world) => [.. world.Attempts.Select(attempt => attempt.Id).Distinct().Order()];

    private static async Task PostAndWaitAsync(World world, string path, string key)
    {
        (await Web.PostAsync(world.Cluster.Instances[0], $"{path}?key={key}", key)).ShouldStartWith("200");
        await world.Cluster.WaitForEntitiesAsync();
    }

    private static Task<World> StartAsync(Action<EntityOptions>? options = null) => Web.StartAsync(
        app =>
        {
            app.MapPost("/request", (EntityClient entities) => entities.Get<Relay>($"{entities.NewId()}").FollowAsync(["send"])).WithIdempotencyKey();
            app.MapPost("/call", (string key, EntityClient entities) => entities.Get<Relay>("r").WithIdempotencyKey(key).FollowAsync(["send"]));
        },
        options,
        more: services => services.AddEntity<Relay>());
}
