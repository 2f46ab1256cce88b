using System.CommandLine;
using System.Globalization;
using Divvy.Commands.Output;
using Divvy.Coordination.Admin;
using Divvy.Coordination.History.Views;

namespace Divvy.Cli.Admin;

/// <summary><c>divvy history</c> and <c>divvy links</c>.</summary>
internal static class HistoryCommand
{
    public static Command Create(AdminVerb verb) => verb.InNamespace(
        "history", "Show the last day's crashes, restarts, elections and moves.", [], async (call, cancel) =>
            call.Show(
                await call.Client.GetAsync<HistoryView>(call.Path("history"), cancel),
                history => Table(history, call.Namespace),
                $"Nothing has happened in {call.Namespace} since the servers started."));

    public static Command CreateLinks(AdminVerb verb)
    {
        var (logs, traces) = (Template("logs"), Template("traces"));
        return verb.InNamespace(
            "links", "Show or set the console's links to your logs and traces.", [logs, traces], async (call, cancel) =>
            {
                var change = new NamespaceLinks(call.Parsed.GetValue(logs), call.Parsed.GetValue(traces));
                var links = change is { Logs: null, Traces: null }
                    ? await call.Client.GetAsync<NamespaceLinks>(call.Path("links"), cancel)
                    : await call.Client.PatchAsync<NamespaceLinks>(call.Path("links"), change, cancel);
                call.Show(links, set => new TextTable("LINK", "URL").Add("logs", set.Logs).Add("traces", set.Traces));
            });
    }

    private static Option<string?> Template(string name) => new($"--{name}")
    {
        Description = $"The address of your {name}, or 'none'. It can contain {LinkTemplate.Placeholders}.",
        HelpName = "URL",
    };

    private static TextTable Table(HistoryView history, string space) => new TextTable("TIME", "KIND", "WHAT")
        .AddAll(history.Marks.Reverse(), mark =>
            [mark.Time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture), mark.Kind, mark.Text])
        .AddAll(history.Failing, failing => ["now", "errors", failing.Describe(space)]);
}
