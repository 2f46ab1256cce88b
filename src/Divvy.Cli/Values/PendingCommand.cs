using System.CommandLine;
using System.Globalization;
using Divvy.Access.Text;
using Divvy.Cli.Admin;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Coordination.Admin;
using Divvy.StorageFormats;

namespace Divvy.Cli.Values;

/// <summary><c>divvy entities pending</c>, with which an operator reviews the work of a restored namespace.</summary>
internal sealed class PendingCommand
{
    private const string Description = "Count the stored messages, effects and timers, or drop some during a pause.";

    private readonly Option<string?> kind = TypedOption
        .Text("--kind", "KIND", "Only this kind: message, effect, timer or handler.")
        .AcceptOnlyFromAmong(WorkGroup.Message, WorkGroup.Effect, WorkGroup.Timer, WorkGroup.Handler);

    private readonly Option<string?> type = WorkCommands.ClassOption();
    private readonly Option<string?> method = WorkCommands.MethodOption();

    /// <summary>All admin commands have <c>--key</c> for the client's certificate.</summary>
    private readonly Option<string?> key = TypedOption.Text("--entity", "KEY", "Only work of entities with this key.");

    private readonly Option<string?> until = TypedOption.Text(
        "--until", "TIME", "Only work that was sent or due until this time, such as 2030-01-31T12:00:00Z.");

    private readonly Option<bool> drop = TypedOption.Flag(
        "--drop", "Drop the work, and run its failure handlers. It needs --kind and --class. Future timers stay.");

    private readonly Option<bool> noHandler = DropCommands.NoHandlerOption();
    private readonly Option<bool> yes = WorkCommands.YesOption();

    public static Command Create(AdminVerb verb) => new PendingCommand().ToCommand(verb);

    private static void Report(AdminCall call, WorkDropped dropped, bool areMessages)
    {
        // The receiver of a message may have applied it, which its sender has not learned.
        var count = areMessages ? $"at most {dropped.Handlers}" : $"{dropped.Handlers}";
        var handlers = dropped.Handlers > 0
            ? $"Failure handlers that will run after the pause: {count}."
            : DropCommands.NoHandler;
        call.Say(dropped, $"Dropped: {dropped.Count}. {handlers}");
        if (dropped.Kept == 0)
            return;
        var kept = $"{dropped.Kept} could not be dropped. {dropped.WhyKept}";
        throw new CommandException(ExitCode.Conflict, SafeText.Visible(kept.TrimEnd('.')));
    }

    private Command ToCommand(AdminVerb verb) =>
        verb.InNamespace("pending", Description, [kind, type, method, key, until, drop, noHandler, yes], RunAsync);

    private async Task RunAsync(AdminCall call, CancellationToken cancel)
    {
        var parsed = call.Parsed;
        var query = ReadQuery(call);
        CheckDrop(parsed);
        var api = new EntityApi(call);
        // A drop counts first too, so that an owner of an older version stops it before any change.
        var work = await api.CountPendingAsync(query, cancel);
        if (!parsed.GetValue(drop))
        {
            var isFiltered = query.Any(filter => filter.Value is not null);
            call.Show(work, StatusCommands.TableOf, $"Nothing {(isFiltered ? "that matches " : "")}is pending.");
            return;
        }

        if (!parsed.GetValue(yes))
        {
            var due = work.Where(one => one.State != WorkGroup.Scheduled).ToList();
            call.Show(due, StatusCommands.TableOf, "Nothing that matches can be dropped.");
            call.Note(due.Count > 0 ? ["Nothing was changed. To drop these, add --yes."] : []);
            return;
        }

        var choice = parsed.GetValue(noHandler) ? "true" : null;
        var dropped = await api.DropPendingAsync([.. query, ("no-handler", choice)], cancel);
        Report(call, dropped, areMessages: parsed.GetValue(kind) == WorkGroup.Message);
    }

    private void CheckDrop(ParseResult parsed)
    {
        var drops = parsed.GetValue(drop);
        if (!drops && (parsed.GetValue(yes) || parsed.GetValue(noHandler)))
            throw new CommandException(ExitCode.Usage, "--yes and --no-handler need --drop");
        if (drops && (parsed.GetValue(kind) is null || parsed.GetValue(type) is null))
            throw new CommandException(ExitCode.Usage, "--drop needs --kind and --class");
        if (drops && parsed.GetValue(kind) == WorkGroup.Handler)
        {
            throw new CommandException(
                ExitCode.Usage, "the calls of handlers cannot be dropped, because they complete work that has ended");
        }
    }

    private (string Name, string? Value)[] ReadQuery(AdminCall call) =>
    [
        ("kind", call.Parsed.GetValue(kind)),
        ("class", WorkCommands.ReadFilter(call, type)),
        ("method", WorkCommands.ReadFilter(call, method)),
        ("key", WorkCommands.ReadFilter(call, key)),
        ("until", ReadUntilMs(call)?.ToString(CultureInfo.InvariantCulture)),
    ];

    private long? ReadUntilMs(AdminCall call)
    {
        if (WorkCommands.ReadFilter(call, until) is not { } text)
            return null;
        return ValueLineParser.TryParseTime(text, out var time)
            ? Math.Max(1, time.ToUnixTimeMilliseconds())
            : throw new CommandException(
                ExitCode.Usage, "--until must be a time with a zone, such as 2030-01-31T12:00:00Z");
    }
}
