using Divvy.WebConsole.Metrics;

namespace Divvy.WebConsole.Tests.Metrics;

public sealed class QueryParserTests
{
    private static readonly Scrape before = new(
        DateTimeOffset.UnixEpoch, [("a", "calls{code=\"OK\"} 100\ncalls{code=\"x, y\"} 5"), ("b", "calls{code=\"OK\"} 900")]);

    private static readonly Scrape now = new(
        DateTimeOffset.UnixEpoch.AddSeconds(10),
        [
            ("a", "# TYPE calls counter\ncalls{code=\"OK\"} 1.5e+02 17\ncalls{code=\"x, y\"} 25\nup 7\ndown 2\n"
                + "t{le=\"2\"} 50\nt{le=\"10\"} 90\nt{le=\"+Inf\"} 100"),
            ("b", "calls{code=\"OK\"} 30\nup 9\nt{le=\"+Inf\"} 0"),
            ("new", "calls{code=\"OK\"} 5000"),
        ]);

    [Theory]
    [InlineData("rate(calls{code=\"OK\"}[$window])", "a=5 b=3")]
    [InlineData("sum by (instance) (rate(calls[1m]))", "a=7 b=3")]
    [InlineData("max(up)", "=9")]
    [InlineData("up - down", "a=5")]
    [InlineData("rate(calls{code!=\"OK\",instance=\"a\"}[1m]) > 0 or on (instance) 0 * up", "a=2 b=0")]
    [InlineData("histogram_quantile(0.7, rate(t[1m]))", "a=6")]
    [InlineData("histogram_quantile(0.99, rate(t[1m]))", "a=10")]
    public void Query_OverARestartAndANewMember_IsAnswered(string query, string answer) =>
        string.Join(' ', QueryParser.Parse(query)(new(before, before, now)).Select(one => $"{one[Sample.Member]}={one.Value:0.###}"))
            .ShouldBe(answer);

    [Theory]
    [InlineData("up / down")]
    [InlineData("irate(up[1m])")]
    [InlineData("up{code=~\"O.\"}")]
    public void Query_BeyondWhatIsKnown_IsRefused(string query) => Should.Throw<FormatException>(() => QueryParser.Parse(query));
}
