using Divvy.Lab.Bridging;

namespace Divvy.Lab.Tests.Bridging;

public sealed class BandwidthTests
{
    [Fact]
    public void TryParse_AnyNumberWithAnyUnit_IsTheirProduct()
    {
        (string, double)[] units = [("B", 1), ("kB/s", 1e3), (" KiB", 1024), ("Mbit", 125e3), (" Mbps", 125e3), ("MBps", 1e6), ("gbit/s", 125e6)];
        var random = new Random(1);
        foreach (var (unit, bytes) in random.GetItems(units, 1000))
        {
            var number = random.Next(4, 4000) / 4.0;
            Bandwidth.TryParse($"{number}{unit}", out var read, out var error).ShouldBeTrue(error);
            ((double)read.BytesPerSecond).ShouldBe(Math.Round(number * bytes));
        }
    }

    [Fact]
    public void TryParse_AnyText_NeverTakesALimitForNone()
    {
        string[] parts = ["0", "1", "99999999999", ".", "-", " ", "k", "G", "i", "B", "bit", "/s", "\n", "٣"];
        var random = new Random(2);
        for (var round = 0; round < 20_000; round++)
        {
            var text = string.Concat(random.GetItems(parts, random.Next(6)));
            if (Bandwidth.TryParse(text, out var read, out _) && text.AsSpan().ContainsAny('1', '9'))
                read.BytesPerSecond.ShouldBeInRange(1, 1_000_000_000_000, text);
        }
    }

    [Theory]
    [InlineData("10")]
    [InlineData("10mb")]
    public void TryParse_BitsOrBytes_IsRefused(string text) => Bandwidth.TryParse(text, out _, out _).ShouldBeFalse();

    [Fact]
    public void Book_AfterAnIdleHour_HasSavedUpNothingAndQueuesTheNext()
    {
        var (link, now) = (new Link(new LinkShape(Bandwidth: new(1000))), TimeSpan.FromHours(1));

        (link.Book(1000, now) - now + Link.Slack).TotalSeconds.ShouldBe(1);
        (link.Book(2000, now) - now + Link.Slack).TotalSeconds.ShouldBe(3);
    }
}
