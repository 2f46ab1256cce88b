using System.Globalization;
using Divvy.Rpc.Sharding;

namespace Divvy.Coordination.History.Views;

/// <summary>Puts marks into words. Pure.</summary>
internal static class MarkTexts
{
    /// <param name="marks">The oldest first, because a start is compared with the earlier ones.</param>
    public static IEnumerable<MarkView> Describe(IEnumerable<HistoryMark> marks)
    {
        var versions = new Dictionary<(MarkKind, string), string>();
        foreach (var mark in marks)
        {
            var (time, who) = (DateTimeOffset.FromUnixTimeMilliseconds(mark.TimeMs), mark.Subject);
            var view = mark.Kind switch
            {
                MarkKind.InstanceStarted => Start(mark, time, "instance", versions) with { Instance = who },
                MarkKind.ServerStarted => Start(mark, time, "server", versions),
                MarkKind.ServerStopped => new(time, "stopped", $"server {who} stopped"),
                MarkKind.Moves => new(time, "moves", $"{Shards(mark.Count)} changed owner"),
                MarkKind.ControllerElected => new(time, "election", $"server {who} became the controller"),
                MarkKind.LeaderElected => new(time, "election", $"member {who} became the leader of the store"),
                MarkKind.MemberLost => new(time, "lost", $"server {mark.Detail} lost contact with member {who}"),
                MarkKind.MemberBack => new(time, "back", $"member {who} is connected again"),
                MarkKind.MemberRemoved => new(time, "removed", $"member {who} was removed from the store"),
                MarkKind.EntityProblem => new(time, "entities", mark.Detail),
                _ => null,
            };
            if (view is not null)
                yield return view;
        }
    }

    public static MarkView Describe(GoneInstanceView gone)
    {
        var outage = string.Create(CultureInfo.InvariantCulture, $"{gone.UnavailableMs / 1_000.0:0.#} s");
        var failed = string.Create(CultureInfo.InvariantCulture, $"failed requests: {gone.FailedRequests:N0}");
        var text = $"instance {gone.Id} " + (gone.How == GoneInstanceView.WasLost ? "was lost" : "stopped")
            + (gone.ShardsReleased > 0 ? $" after moving {Shards(gone.ShardsReleased)} away" : "")
            + (gone.ShardsLost == 0 ? ""
                : $"; {Shards(gone.ShardsLost)} unavailable for {outage}{(gone.IsRecovered ? "" : " so far")}")
            + (gone.FailedRequests > 0 ? $"; {failed}" : "");
        return new MarkView(gone.Time, gone.How, text, gone.Id);
    }

    private static string Shards(int count) =>
        string.Create(CultureInfo.InvariantCulture, $"{count:N0} shard{(count == 1 ? "" : "s")}");

    /// <summary>A process with a new name, as in a Kubernetes Deployment, is compared with the last one that started.
    /// </summary>
    private static MarkView Start(
        HistoryMark mark, DateTimeOffset time, string noun, Dictionary<(MarkKind, string), string> versions)
    {
        var (version, own) = (mark.Detail, versions.GetValueOrDefault((mark.Kind, mark.Subject)));
        var former = own ?? versions.GetValueOrDefault((mark.Kind, ""));
        versions[(mark.Kind, mark.Subject)] = versions[(mark.Kind, "")] = version;
        var text = $"{noun} {mark.Subject} {(own is null ? "started" : "restarted")}";
        return former is not null && former != version
            ? new MarkView(time, "version", $"{text} with version {version} instead of {former}")
            : new MarkView(time, own is null ? "start" : "restart", text + (version is "" ? "" : $" ({version})"));
    }
}
