using System.CommandLine;
using Divvy.Access.Audit;
using Divvy.Cli.Admin;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Coordination.Admin;

namespace Divvy.Cli.Users;

/// <summary><c>divvy audit</c>.</summary>
internal static class AuditCommand
{
    public static Command Create(AdminVerb verb)
    {
        var space = new Option<string?>("--namespace", "-n") { Description = "One namespace.", HelpName = "NAME" };
        var limit = TypedOption.Number("--limit", 100, 1, 10_000, "Show at most this many entries.");
        return verb.Global("audit", "Show who did what, newest first.", [space, limit], async (call, cancel) =>
        {
            var only = call.Parsed.GetValue(space) is { } name ? $"&namespace={Uri.EscapeDataString(name)}" : "";
            call.Show(
                await call.Client.GetAsync<AuditEntry[]>($"audit?limit={call.Parsed.GetValue(limit)}{only}", cancel),
                Table,
                "No changes that you may view have been made. 'divvy events' has the planner's own moves.");
        });
    }

    private static TextTable Table(AuditEntry[] entries) =>
        new TextTable("TIME", "USER", "FROM", "NAMESPACE", "VERB", "OUTCOME", "DETAIL").AddAll(entries, entry =>
        [
            $"{entry.Time.UtcDateTime:yyyy-MM-dd HH:mm:ss}", entry.User, entry.Address, entry.Namespace, entry.Verb,
            entry.Outcome, AuditText.Of(entry),
        ]);
}
