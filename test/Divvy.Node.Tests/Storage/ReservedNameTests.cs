using Divvy.Client.Storage;

namespace Divvy.Node.Tests.Storage;

public sealed class ReservedNameTests
{
    [Theory]
    [InlineData("~divvy/a/b/c", ValueLoading.Resident)]
    [InlineData("~divvy/a/b/c", ValueLoading.OnDemand)]
    [InlineData("~divvy///", ValueLoading.Resident)]
    [InlineData("~divvy/a/timers/c", ValueLoading.Resident)]
    [InlineData("~divvy/a/b/timer/c", ValueLoading.Resident)]
    [InlineData("~divvy/a/timer", ValueLoading.Resident)]
    public async Task Name_ThatEntitiesDoNotUse_BelongsToTheApplication(string name, ValueLoading loading)
    {
        await using var bench = new StoreBench();
        var key = new StateKey("k", name);
        var former = bench.Instance();
        await bench.OwnAsync(former, 1);
        await new RawValues(former).WriteAsync(key, new("1"u8.ToArray(), 0), default);

        var store = await bench.OwnAsync(2, options: new() { Loading = loading });

        (await store.ListAsync("k")).ShouldBe([key]);
        (await store.ListOwnedAsync().ToListAsync()).ShouldBe([key]);
        (await store.UpdateAsync<int>(key, count => count + 1)).ShouldBe(2);
        (await store.DeleteAsync(key)).ShouldBeTrue();
    }

    [Fact]
    public async Task Name_OfAnyKindThatEntitiesUse_IsReserved()
    {
        await using var bench = new StoreBench();
        var store = await bench.OwnAsync(1);

        foreach (var kind in "slot reply once timer out from parked retry event last request step body run".Split(' '))
        {
            await Should.ThrowAsync<ArgumentException>(store.SetAsync(new("k", $"~divvy/Cart/{kind}/a/b"), 1));
            await Should.ThrowAsync<ArgumentException>(store.DeleteAsync(new("k", $"~divvy//{kind}/")));
        }
    }
}
