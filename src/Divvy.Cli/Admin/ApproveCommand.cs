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
        var withdraw = new Option<bool>("--withdraw")
        {
            Description = "Withdraw the approval of moves that have not started.",
        };
        var require = new Option<string?>("--require") { Description = "Whether rebalancing moves require approval." };
        require.AcceptOnlyFromAmong("on", "off");
        return verb.InNamespace(
            "approve",
            "Show or approve the moves that wait for approval, or withdraw an approval.",
            [yes, withdraw, require],
            (call, cancel) => (call.Parsed.GetValue(yes), call.Parsed.GetValue(require)) switch
            {
                var (approves, word) when !call.Parsed.GetValue(withdraw) => RunAsync(call, approves, word, cancel),
                (false, null) => WithdrawAsync(call, cancel),
                _ => throw new CommandException(ExitCode.Usage, "--withdraw cannot be used with --yes or --require"),
            });
    }

    private static async Task RunAsync(AdminCall call, bool approves, string? require, CancellationToken cancel)
    {
        if (require is not null)
            await call.Client.PatchAsync<NamespaceView>(call.Path(), new { Approval = require == "on" }, cancel);
        var path = call.Path("approval");
        var shown = await call.Client.GetAsync<ApprovalView>(path, cancel);
        var after = approves && shown.Waiting.Count > 0
            ? await call.Client.PostAsync<ApprovalView>(path, new ApproveRequest(shown.Waiting), cancel)
            : shown;
        call.Console.Write(call.Format, after, (writer, _) => Print(writer, shown, after));
    }

    /// <summary>The request is sent even if no approved move is shown, because the view leaves out those that wait for
    /// a cordoned instance.</summary>
    private static async Task WithdrawAsync(AdminCall call, CancellationToken cancel)
    {
        var path = call.Path("approval");
        await call.Client.PostAsync<ApprovalView>(path, new ApproveRequest([]), cancel);
        call.Note("No move is approved any more. Moves in progress continue.");
        var after = await call.Client.GetAsync<ApprovalView>(path, cancel);
        call.Console.Write(call.Format, after, (writer, _) => Print(writer, after, after));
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
