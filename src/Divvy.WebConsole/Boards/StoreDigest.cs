using Divvy.Client.Etcd;
using Divvy.WebConsole.Metrics;

namespace Divvy.WebConsole.Boards;

/// <summary>The members of the store, and the dashboards drawn from their metrics. Immutable.</summary>
internal sealed class StoreDigest
{
    /// <summary>Rates are taken over so long.</summary>
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(15);

    private static readonly Query Sync =
        QueryParser.Parse("histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket[$window]))");

    private readonly Scrape[] recent;
    private readonly ScrapeSpan span;

    public StoreDigest(
        IReadOnlyList<MemberInfo> members,
        IEnumerable<(string? Text, string? Problem)> pages,
        StoreDigest? before,
        DateTimeOffset now)
    {
        var read = members.Select(one => one.Name.Length > 0 ? one : one with { Name = $"{one.Id:x}" })
            .Zip(pages, (member, page) => (Member: member, page.Text, page.Problem))
            .OrderBy(one => one.Member.Name, StringComparer.Ordinal).ToList();
        Members = [.. read.Select(one => (one.Member, one.Problem))];
        var scrape = new Scrape(
            now, [.. from one in read where one.Text is not null select (one.Member.Name, one.Text)]);
        recent = [.. (before?.recent ?? []).Where(old => now - old.Time <= Window), scrape];
        span = new ScrapeSpan(recent.Length > 1 ? before!.span.First : scrape, recent[0], scrape);
        var names = read.ToDictionary(one => $"{one.Member.Id:x}", one => one.Member.Name);
        Trends = Dashboard.All.SelectMany(board => board.Panels).ToDictionary(
            panel => panel, panel => (before?.Trends[panel] ?? Trend.Empty).Add(now, panel.Read(span, names)));
    }

    /// <summary>Each with why its metrics are missing, if they are.</summary>
    public IReadOnlyList<(MemberInfo Member, string? Problem)> Members { get; }

    public IReadOnlyDictionary<Panel, Trend> Trends { get; }

    public double? Of(MemberInfo member, string metric) => span.Now.Of(member.Name, metric);

    public double? SyncSecondsOf(MemberInfo member) =>
        Sync(span).FirstOrDefault(sample => sample[Sample.Member] == member.Name)?.Value;
}
