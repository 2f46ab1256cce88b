using System.CommandLine;
using Divvy.Cli.Admin;
using Divvy.Cli.Migrations;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Coordination.Admin;

namespace Divvy.Cli.Values;

/// <summary><c>divvy shapes rewrite</c>. Used once.</summary>
internal sealed class RewriteCommand(
    AdminCall call, ShapesRewrite order, int share, TimeSpan timeout, TimeProvider time)
{
    /// <summary>A pass normally leaves only what a running turn has copied meanwhile.</summary>
    private const int MaxPasses = 10;

    /// <summary>A page that has waited for an owner has not used the processors for that long.</summary>
    private static readonly TimeSpan longestRest = TimeSpan.FromSeconds(2);

    private long rewritten;
    private string? cursor;

    public static Command Create(AdminVerb verb)
    {
        var type = TypedOption.Text("--type", "TYPE", "Only the values that hold this type. Default: all.");
        var values = new Option<string[]>("--values")
        {
            HelpName = "NAME=TYPE",
            Description = "The ShardStore values with this name have this type; * is any text. Repeat it for more.",
        };
        var share = TypedOption.Number("--share", 15, 1, 100, "The percentage of the time in which it works.");
        var from = TypedOption.Text("--from", "CURSOR", "Continue where an interrupted run has stopped.");
        var timeout = TypedOption.Duration(
            "--timeout", Duration.Seconds(120), "How long to retry while a server or owner is unavailable.");
        return verb.InNamespace(
            "rewrite",
            "Store all values in the form of the deployed build, so that its migrations can be removed.",
            [type, values, share, from, timeout],
            (call, cancel) =>
            {
                var parsed = call.Parsed;
                var order = new ShapesRewrite(parsed.GetValue(type) ?? "", Parse(parsed.GetValue(values) ?? []));
                var retries = parsed.GetValue(timeout).Value;
                var command = new RewriteCommand(call, order, parsed.GetValue(share), retries, TimeProvider.System);
                return command.RunAsync(parsed.GetValue(from), cancel);
            });
    }

    private static Dictionary<string, string> Parse(string[] pairs)
    {
        Dictionary<string, string> types = [];
        foreach (var pair in pairs)
        {
            if (pair.LastIndexOf('=') is not (>= 0 and var at) || at == pair.Length - 1)
                throw new CommandException(ExitCode.Usage, $"--values {pair}: write NAME=TYPE, or =TYPE for no name");
            if (!types.TryAdd(pair[..at], pair[(at + 1)..]))
                throw new CommandException(ExitCode.Usage, $"--values names '{pair[..at]}' twice");
        }

        return types;
    }

    private async Task RunAsync(string? from, CancellationToken cancel)
    {
        await TransferRun.CheckAsync(call, cancel);
        try
        {
            for (var pass = 1; pass <= MaxPasses; pass++)
            {
                var isWhole = pass > 1 || from is null;
                var found = await RunPassAsync(isWhole ? null : from, cancel);
                if (found.Rewritten > 0 || !isWhole)
                    continue;
                await ReportAsync(found, cancel);
                return;
            }
        }
        catch (Exception) when (cursor is not null)
        {
            await call.Console.Error.WriteLineAsync(
                $"To continue, repeat the command with --from {cursor}", CancellationToken.None);
            throw;
        }

        throw new CommandException(
            ExitCode.Failed, $"each of {MaxPasses} passes has found values to rewrite, so something still stores them");
    }

    private async Task<ShapesRewritten> RunPassAsync(string? from, CancellationToken cancel)
    {
        using var run = new TransferRun(call.Console, rewritten == 0 ? "Examined" : "Checked", timeout, time);
        var sum = new ShapesRewritten(0, 0, 0, "", null);
        cursor = from;
        do
        {
            var began = time.GetTimestamp();
            var page = await run.RetryAsync(() => new ValueClient(call).RewriteAsync(order, cursor, cancel), cancel);
            var rest = time.GetElapsedTime(began) * (100 - share) / share;
            cursor = page.Next;
            rewritten += page.Rewritten;
            sum = page with
            {
                Rewritten = sum.Rewritten + page.Rewritten,
                Failed = sum.Failed + page.Failed,
                Cause = sum.Cause is "" ? page.Cause : sum.Cause,
            };
            run.Advance(page.Scanned, cursor is null ? 1 : ValueExport.ShareBefore(cursor));
            await Task.Delay(rest < longestRest ? rest : longestRest, time, cancel);
        }
        while (cursor is not null);

        return sum;
    }

    private async Task ReportAsync(ShapesRewritten last, CancellationToken cancel)
    {
        var view = await new ValueClient(call).GetShapesAsync(cancel);
        var shapes = MigratingBuild.Find(ShapeTransfer.Unpack(view!.Record), view.Sessions).Shapes;
        var report = RewriteReport.Of(call.Namespace, rewritten, last.Failed, shapes, order);
        call.Say(report, report.ToLines());
        if (last.Failed > 0)
        {
            throw new CommandException(
                ExitCode.Failed,
                $"{TransferRun.Values(last.Failed)} could not be rewritten, such as {last.Cause.TrimEnd('.')}");
        }
    }
}
