using System.Text.RegularExpressions;

namespace Divvy.WebConsole.Metrics;

internal delegate IEnumerable<Sample> Query(ScrapeSpan span);

/// <summary>Reads as much of PromQL as the dashboards of the etcd lab use, so that Grafana and the console draw from
/// the same files. Ranges in brackets are those of <see cref="ScrapeSpan"/>.</summary>
internal sealed partial class QueryParser
{
    private readonly string text;
    private readonly Queue<string> tokens;

    private QueryParser(string text) =>
        (this.text, tokens) = (text, new(Token().Matches(text).Select(token => token.Value)));

    /// <exception cref="FormatException">It needs more than is known here.</exception>
    public static Query Parse(string text)
    {
        var parser = new QueryParser(text);
        var query = parser.Union();
        return parser.tokens.Count == 0 ? query : throw parser.Unknown();
    }

    private Query Union()
    {
        var left = Arithmetic();
        if (!Takes("or"))
            return left;
        var on = Takes("on") ? Names() : null;
        var right = Union();
        return span => Vectors.Or([.. left(span)], right(span), on);
    }

    private Query Arithmetic()
    {
        var left = Term();
        if (Takes("-") && Term() is var right)
            return span => Vectors.Minus(left(span), right(span));
        if (Takes(">") && Scrape.ToNumber(Next()) is var least)
            return span => left(span).Where(sample => sample.Value > least);
        return left;
    }

    private Query Term()
    {
        var word = Next();
        switch (word)
        {
            case "sum" or "max":
                var by = Takes("by") ? Names() : [];
                var folded = Between("(", Union, ")");
                return span => Vectors.Fold(folded(span), by, word == "sum" ? Enumerable.Sum : Enumerable.Max);
            case "histogram_quantile":
                var quantile = Scrape.ToNumber(Between("(", Next, ","));
                var buckets = Union();
                Expect(")");
                return span => Vectors.Quantile(quantile, buckets(span));
            case "rate" or "changes":
                return Between("(", () => Growth(isRate: word == "rate"), ")");
            case [>= '0' and <= '9', ..]:
                Expect("*");
                var scaled = Term();
                return span => Vectors.Scale(scaled(span), Scrape.ToNumber(word));
            default:
                return Selector(word);
        }
    }

    private Query Growth(bool isRate)
    {
        var metric = Next();
        var counters = Selector(metric);
        Between("[", Next, "]");
        if (!isRate)
            return span => Vectors.Increase(span.First, metric, counters(span));
        return span => (span.Now.Time - span.Before.Time).TotalSeconds is > 0 and var seconds
            ? Vectors.Scale(Vectors.Increase(span.Before, metric, counters(span)), 1 / seconds)
            : [];
    }

    private Query Selector(string metric)
    {
        var tests = new List<(string Label, bool IsEqual, string Value)>();
        for (var hasMore = Takes("{"); hasMore; hasMore = Takes(",") || !Takes("}"))
        {
            var (label, isEqual) = (Next(), !Takes("!"));
            Expect("=");
            tests.Add((label, isEqual, Next() is ['"', .. var value, '"'] ? value : throw Unknown()));
        }
        return span => span.Now[metric]
            .Where(sample => tests.TrueForAll(test => sample[test.Label] == test.Value == test.IsEqual));
    }

    private string[] Names()
    {
        var names = new List<string>();
        for (var hasMore = Takes("("); hasMore; hasMore = Takes(","))
            names.Add(Next());
        Expect(")");
        return [.. names];
    }

    private T Between<T>(string open, Func<T> read, string close)
    {
        Expect(open);
        var inner = read();
        Expect(close);
        return inner;
    }

    private void Expect(string token)
    {
        if (!Takes(token))
            throw Unknown();
    }

    private bool Takes(string token) => tokens.TryPeek(out var next) && next == token && tokens.TryDequeue(out _);

    private string Next() => tokens.TryDequeue(out var token) ? token : throw Unknown();

    private FormatException Unknown() => new($"'{text}' cannot be read at '{string.Concat(tokens)}'");

    [GeneratedRegex("""[\w.$]+|"[^"]*"|\S""")]
    private static partial Regex Token();
}
