using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Coordination.Admin;

namespace Divvy.Cli.Admin;

/// <summary><c>divvy approve</c>: the moves that wait for an operator.</summary>
internal static class ApproveCommand
{
    public static Command Create(AdminVerb verb)
    {
        var yes = new Option<bool>("--yes") { Description = "Approve the pending moves." };
        var require = new Option<string?>("--require") { Description = "Whether rebalancing moves require approval." };
        require.AcceptOnlyFromAmong("on", "off");
        return verb.InNamespace(
            "approve", "Show or approve the moves that wait for approval.", [yes, require], async (call, cancel) =>
            {
                if (call.Parsed.GetValue(require) is { } word)
                    await call.Client.PatchAsync<NamespaceView>(call.Path(), new { Approval = word == "on" }, cancel);
                var path = call.Path("approval");
                var shown = await call.Client.GetAsync<ApprovalView>(path, cancel);
                var after = call.Parsed.GetValue(yes) && shown.Waiting.Count > 0
                    ? await call.Client.PostAsync<ApprovalView>(path, new ApproveRequest(shown.Waiting), cancel)
                    : shown;
                call.Console.Write(call.Format, after, (writer, _) => Print(writer, shown, after));
            });
    }

    private static void Print(TextWriter writer, ApprovalView shown, ApprovalView after)
    {
        if (shown.Waiting.Count > 0)
        {
            new TextTable("SHARD", "FROM", "TO", "REASON")
                .AddAll(shown.Waiting, move => [move.Shard, move.From, move.To, move.Reason]).WriteTo(writer);
        }
        writer.WriteLine(after switch
        {
            { Required: false } => "Moves need no approval here; --require on makes rebalancing moves wait for it.",
            { Approved: > 0 } => $"Approved, and started as the move limit allows: {after.Approved}.",
            { Waiting.Count: > 0 } => $"Waiting: {after.Waiting.Count}. Approve them with --yes.",
            _ => "No move waits for approval.",
        });
    }
}
