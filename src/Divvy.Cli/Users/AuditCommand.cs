using System.CommandLine;
using Divvy.Access.Audit;
using Divvy.Cli.Admin;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;

namespace Divvy.Cli.Users;

/// <summary><c>divvy audit</c>.</summary>
internal static class AuditCommand
{
    public static Command Create(AdminVerb verb)
    {
        var space = new Option<string?>("--namespace", "-n") { Description = "Only this one.", HelpName = "NAME" };
        var limit = TypedOption.Number("--limit", 100, 1, 10_000, "At most so many.");
        return verb.Global("audit", "Who did what, the newest first.", [space, limit], async (call, cancel) =>
        {
            var only = call.Parsed.GetValue(space) is { } name ? $"&namespace={Uri.EscapeDataString(name)}" : "";
            call.Show(
                await call.Client.GetAsync<AuditEntry[]>($"audit?limit={call.Parsed.GetValue(limit)}{only}", cancel),
                Table,
                "Nobody has changed anything, as far as you may see. 'divvy events' has the planner's own moves.");
        });
    }

    private static TextTable Table(AuditEntry[] entries) =>
        new TextTable("TIME", "USER", "FROM", "NAMESPACE", "VERB", "OUTCOME", "DETAIL").AddAll(entries, entry =>
        [
            $"{entry.Time.UtcDateTime:yyyy-MM-dd HH:mm:ss}", entry.User, entry.Address, entry.Namespace, entry.Verb,
            entry.Outcome, entry.Detail,
        ]);
}
