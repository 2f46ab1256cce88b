using Divvy.Gateway.Caching;

namespace Divvy.Gateway.Tests.Caching;

public sealed class AnswerStoreTests
{
    /// <summary>Holding the most popular keys for ever is the best a cache can do on traffic that does not change.</summary>
    [Theory]
    [InlineData(0.99, 200_000, 100)]
    [InlineData(0.99, 200_000, 1_000)]
    [InlineData(1.2, 200_000, 1_000)]
    [InlineData(1.5, 1_000, 100)]
    [Trait("Category", "Slow")]
    public void Put_SkewedTraffic_HitsWithinAPointOfTheOptimum(double skew, int keys, int places)
    {
        var sums = new double[keys];
        var sum = 0.0;
        for (var i = 0; i < keys; i++)
            sums[i] = sum += Math.Pow(i + 1, -skew);
        var dice = new Random(7);
        var store = new AnswerStore<int, string>(places, long.MaxValue, new Random(8));
        const int Warm = 500_000;
        const int Measured = 500_000;
        var hits = 0;
        for (var i = 0; i < Warm + Measured; i++)
        {
            var place = Array.BinarySearch(sums, dice.NextDouble() * sum);
            var key = place < 0 ? ~place : place;
            if (store.TryGet(key, out _))
                hits += i >= Warm ? 1 : 0;
            else
                store.Put(key, (ulong)key, "", 1);
        }
        store.Count.ShouldBe(places);
        ((double)hits / Measured).ShouldBeGreaterThan(sums[places - 1] / sum - 0.01);
    }

    [Fact]
    public void Put_TrafficThatChanges_FollowsIt()
    {
        var store = new AnswerStore<int, string>(10, long.MaxValue, new Random(1));
        for (var round = 0; round < 5_000; round++)
            Ask(store, round % 10);
        for (var round = 0; round < 5_000; round++)
            Ask(store, 100 + round % 10);
        Enumerable.Range(100, 10).Count(key => store.TryGet(key, out _)).ShouldBe(10);
    }

    [Fact]
    public void Put_ManyBytes_StaysWithinTheLimit()
    {
        var store = new AnswerStore<int, string>(1_000, 100, new Random(1));
        for (var key = 0; key < 500; key++)
        {
            for (var times = 0; times <= key % 7; times++)
                store.Put(key, (ulong)key, "", key % 60);
            store.Bytes.ShouldBeLessThanOrEqualTo(100);
        }
        store.Put(1, 1, "", 101).ShouldBeFalse();
        store.Clear();
        (store.Count, store.Bytes).ShouldBe((0, 0));
    }

    private static void Ask(AnswerStore<int, string> store, int key)
    {
        if (!store.TryGet(key, out _))
            store.Put(key, (ulong)key, "", 1);
    }
}
