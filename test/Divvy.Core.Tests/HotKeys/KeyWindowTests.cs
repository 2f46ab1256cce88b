using System.Globalization;
using Divvy.Core.HotKeys;
using Divvy.Core.Keys;

namespace Divvy.Core.Tests.HotKeys;

public sealed class KeyWindowTests
{
    private const int Accesses = 300_000;

    [Fact]
    public void Read_FewKeys_CountsExactly()
    {
        var window = NewWindow(seed: 1);
        for (var i = 0; i < 60; i++) Add(window, i * 100, $"user-{i % 3}", cost: 7);
        var report = Read(window, 5_950);
        report.Total.ShouldBe(60);
        report.TotalCost.ShouldBe(420);
        report.Unlisted.ShouldBe(0);
        report.WindowSeconds.ShouldBe(5.95);
        report.Top.ShouldBe([.. Enumerable.Range(0, 3).Select(n =>
            new KeyCount($"user-{n}", KeyHash.Of($"user-{n}"), 20, 0, 140))]);
    }

    [Theory]
    [InlineData(8_999, 1)]
    [InlineData(9_999, 1)]
    [InlineData(10_000, 0)]
    public void Read_AsTimePasses_ForgetsWhatIsOlderThanTheWindow(long nowMs, long expected)
    {
        var window = NewWindow(seed: 1);
        Add(window, 500, "apples");
        Read(window, nowMs).Total.ShouldBe(expected);
        Read(window, nowMs).Top.Length.ShouldBe((int)expected);
    }

    [Fact]
    public void Read_TheLastSecondOnly_LeavesOutWhatWasBefore()
    {
        var window = NewWindow(seed: 1);
        Add(window, 500, "apples");
        Add(window, 5_500, "pears");
        Read(window, 5_900, lastMs: 1_000).Top.ShouldHaveSingleItem().Key.ShouldBe("pears");
    }

    /// <summary>The bar of the detector: a million keys, a table of 8 KB.</summary>
    [Theory]
    [InlineData(0.99, 1)]
    [InlineData(0.99, 2)]
    [InlineData(1.2, 1)]
    [InlineData(1.2, 2)]
    [Trait("Category", "Slow")]
    public void Read_AMillionKeysByZipf_FindsTheTop32AndWhoHasOnePercent(double skew, int seed)
    {
        var window = NewWindow((ulong)seed);
        var truth = new Dictionary<string, long>();
        foreach (var (key, at) in Zipf(skew, seed))
        {
            truth[key] = truth.GetValueOrDefault(key) + 1;
            Add(window, at, key);
        }

        var report = Read(window, 9_999);
        report.Total.ShouldBe(Accesses);
        var listed = report.Top.Select(key => key.Key).ToHashSet();
        truth.OrderByDescending(key => key.Value).Take(32).Select(key => key.Key).ShouldBeSubsetOf(listed);
        report.Top.Where(key => key.Count >= Accesses / 100).Select(key => key.Key).ShouldBe(
            truth.Where(key => key.Value >= Accesses / 100).Select(key => key.Key), ignoreOrder: true);
        foreach (var key in report.Top) (key.Count - key.Error).ShouldBeLessThanOrEqualTo(truth[key.Key], key.Key);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Read_ARareButExpensiveKey_ListsItAmongAMillion()
    {
        var window = NewWindow(seed: 3);
        var number = 0;
        foreach (var (key, at) in Zipf(0.99, seed: 3))
        {
            Add(window, at, key, cost: 10);
            // Half of all cost, in one request of a thousand.
            if (++number % 1_000 == 0) Add(window, at, "report", cost: 10_000);
        }

        var report = Read(window, 9_999);
        report.Top.ShouldContain(key => key.Key == "report" && key.Cost > report.TotalCost * 0.45);
        report.Top.Select(key => key.Count).ShouldBeInOrder(SortDirection.Descending);
    }

    [Fact]
    public void Add_AFloodOfDistinctKeys_HidesNoHotKeyAndFramesNone()
    {
        var window = NewWindow(seed: 4);
        for (var i = 0; i < Accesses; i++)
        {
            Add(window, i / 30, $"flood-{i}");
            if (i % 50 == 0) Add(window, i / 30, "hot");
        }

        var report = Read(window, 9_999);
        var hot = report.Top[0];
        hot.Key.ShouldBe("hot");
        hot.Count.ShouldBeInRange(Accesses / 50, Accesses / 50 * 11 / 10);
        report.Top.Skip(1).ShouldAllBe(key => key.Count < Accesses / 100 && key.Count - key.Error < 100);
    }

    [Fact]
    public void Add_TwoKeysOfOneHash_CountsThemApart()
    {
        var window = NewWindow(seed: 5);
        window.Add(0, "celebrity", 42);
        for (var i = 0; i < 9; i++) window.Add(0, "somebody", 42);
        Read(window, 10).Top.Select(key => (key.Key, key.Count)).ShouldBe([("somebody", 9L), ("celebrity", 1L)]);
    }

    [Fact]
    public void Add_AHugeKey_KeepsItsBeginningOnly()
    {
        var window = NewWindow(seed: 6);
        var huge = new string('k', KeyWindow.LongestName - 1) + string.Concat(Enumerable.Repeat("\U0001F511", 100_000));
        Add(window, 0, huge);
        Add(window, 0, huge);
        var key = Read(window, 10).Top.ShouldHaveSingleItem();
        key.Key.ShouldBe(new string('k', KeyWindow.LongestName - 1), "half a character is none");
        key.Count.ShouldBe(2);
    }

    [Fact]
    public void OneIn_AsTheRateGrowsAndFalls_FollowsIt()
    {
        var window = NewWindow(seed: 7);
        for (var i = 0; i <= 50_000; i++) Add(window, 0, "apples");
        window.OneIn.ShouldBe(8);
        for (var i = 0; i < 50_000; i++) window.Add(999, "apples", 1, window.OneIn);
        window.OneIn.ShouldBe(64);
        window.Advance(1_000);
        window.OneIn.ShouldBe(64, "the second before was busy");
        window.Advance(2_000);
        window.OneIn.ShouldBe(1);
    }

    [Fact]
    public void New_OptionsOutOfRange_NamesEach()
    {
        var options = new KeyWindowOptions { Epochs = 0, EpochMs = 1, Keys = 100 };
        var message = Should.Throw<ArgumentException>(() => new KeyWindow(options, 1, 0)).Message;
        message.ShouldContain("Epochs: 0");
        message.ShouldContain("EpochMs: 1");
        message.ShouldContain("Keys: 100");
    }

    private static KeyWindow NewWindow(ulong seed) => new(new KeyWindowOptions { Secret = seed }, seed, nowMs: 0);

    private static void Add(KeyWindow window, long nowMs, string key, long cost = 0) =>
        window.Add(nowMs, key, KeyHash.Of(key), cost: cost);

    private static KeyReport Read(KeyWindow window, long nowMs, long lastMs = 10_000)
    {
        var tally = new KeyTally();
        window.CollectInto(tally, nowMs, lastMs);
        return tally.Report(64);
    }

    /// <summary>Keys of a million by Zipf's law over ten seconds: the n-th comes 1 / n^skew as often as the
    /// first.</summary>
    private static IEnumerable<(string Key, long AtMs)> Zipf(double skew, int seed)
    {
        var upTo = new double[1_000_000];
        var sum = 0.0;
        for (var n = 0; n < upTo.Length; n++) upTo[n] = sum += 1 / Math.Pow(n + 1, skew);
        var dice = new Random(seed);
        for (var i = 0; i < Accesses; i++)
        {
            var place = Array.BinarySearch(upTo, dice.NextDouble() * sum);
            var key = place < 0 ? ~place : place;
            yield return ("user-" + key.ToString(CultureInfo.InvariantCulture), i * 10_000L / Accesses);
        }
    }
}
