using System.CommandLine;
using System.Globalization;
using Divvy.Commands.Output;
using Divvy.Coordination.Admin;

namespace Divvy.Cli.Admin;

/// <summary><c>divvy events</c>.</summary>
internal static class EventCommand
{
    public static Command Create(AdminVerb verb)
    {
        var after = new Option<long?>("--after") { Description = "Show only events after number N.", HelpName = "N" };
        var limit = new Option<int?>("--limit") { Description = "Show at most N events.", HelpName = "N" };
        return verb.InNamespace("events", "Show what moved, when and why.", [after, limit], async (call, cancel) =>
        {
            List<string> query = [];
            if (call.Parsed.GetValue(after) is { } first)
                query.Add(string.Create(CultureInfo.InvariantCulture, $"after={first}"));
            if (call.Parsed.GetValue(limit) is { } most)
                query.Add(string.Create(CultureInfo.InvariantCulture, $"limit={most}"));
            var path = query.Count == 0 ? call.Path("events") : $"{call.Path("events")}?{string.Join('&', query)}";
            call.Show(await call.Client.GetAsync<EventPage>(path, cancel), Table, call.Parsed.GetValue(after) > 0
                ? $"Nothing has happened in {call.Namespace} after that event."
                : $"No shard of {call.Namespace} has had an owner yet: see 'divvy instances -n {call.Namespace}'.");
        });
    }

    private static TextTable Table(EventPage page) =>
        new TextTable("NUMBER", "TIME", "KIND", "SHARD", "GENERATION", "FROM", "TO", "REASON")
            .AddAll(page.Events, happened =>
            [
                happened.Sequence,
                happened.Time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.fff", CultureInfo.InvariantCulture),
                happened.Kind, happened.Shard, happened.Generation, happened.From, happened.To, happened.Reason,
            ]);
}
