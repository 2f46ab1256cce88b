using Divvy.Client.HotKeys;
using Divvy.Core.Keys;
using Divvy.TestKit;

namespace Divvy.Client.Tests.HotKeys;

public sealed class KeyMeterTests
{
    private static readonly ulong Apples = KeyHash.Of("apples");

    [Fact]
    public void Record_FromManyThreads_LosesNone()
    {
        var meter = new KeyMeter(new KeyMeterOptions(), new ManualTimeProvider());
        Parallel.For(0, 8, _ =>
        {
            for (var i = 0; i < 5_000; i++) meter.Record("apples", Apples, costMicroseconds: 3);
        });
        var report = meter.Read();
        report.OneIn.ShouldBe(1);
        (report.Total, report.TotalCost).ShouldBe((40_000, 120_000));
        report.Top.ShouldHaveSingleItem().Count.ShouldBe(40_000);
    }

    [Fact]
    public void Read_AfterTheWindow_HasForgotten()
    {
        var time = new ManualTimeProvider();
        var meter = new KeyMeter(new KeyMeterOptions { Window = TimeSpan.FromSeconds(2) }, time);
        meter.Record("apples", Apples);
        time.Advance(TimeSpan.FromSeconds(1));
        meter.Read().Total.ShouldBe(1);
        meter.Read(TimeSpan.FromMilliseconds(200)).Total.ShouldBe(0);
        time.Advance(TimeSpan.FromSeconds(1));
        meter.Read().Total.ShouldBe(0);
    }

    [Fact]
    public void Record_ManyASecond_LooksAtSomeAndCountsForAll()
    {
        var meter = new KeyMeter(new KeyMeterOptions(), new ManualTimeProvider());
        const int Requests = 4_000_000;
        for (var i = 0; i < Requests; i++) meter.Record(i % 4 == 0 ? "apples" : "pears", i % 4 == 0 ? Apples : 1);
        var report = meter.Read();
        report.OneIn.ShouldBe(64);
        // Of 60,000 looked at: five standard deviations are 2 %.
        report.Total.ShouldBeInRange(Requests * 97L / 100, Requests * 103L / 100);
        report.Top[1].Count.ShouldBeInRange(Requests / 4 * 95L / 100, Requests / 4 * 105L / 100);
    }

    [Fact]
    public void Record_AnyNumberOfKeys_AllocatesNothing()
    {
        var meter = new KeyMeter(new KeyMeterOptions { Samples = false });
        string[] keys = [.. Enumerable.Range(0, 10_000).Select(n => $"user-{n}")];
        foreach (var key in keys) meter.Record(key, KeyHash.Of(key));
        var before = GC.GetAllocatedBytesForCurrentThread();
        foreach (var key in keys) meter.Record(key, KeyHash.Of(key));
        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBe(0);
    }

    [Fact]
    public void New_OptionsOutOfRange_NamesEach()
    {
        var options = new KeyMeterOptions { Window = TimeSpan.Zero, Keys = 7, Top = 0 };
        var message = Should.Throw<ArgumentException>(() => new KeyMeter(options)).Message;
        message.ShouldContain("Window: 00:00:00 is not 100 ms to 10 min.");
        message.ShouldContain("Keys: 7");
        message.ShouldContain("Top: 0");
    }
}
