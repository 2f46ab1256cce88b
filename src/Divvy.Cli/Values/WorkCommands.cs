using System.CommandLine;
using Divvy.Access.Text;
using Divvy.Cli.Admin;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Coordination.Admin;
using Divvy.StorageFormats;

namespace Divvy.Cli.Values;

/// <summary>The commands of <c>divvy entities</c> that list, retry or drop the work that matches a filter.</summary>
internal static class WorkCommands
{
    public static Command Parked(AdminVerb verb) =>
        List(verb, WorkGroup.Parked, "List the parked messages, timers and effects.", "Nothing is parked.");

    public static Command Retrying(AdminVerb verb) =>
        List(verb, WorkGroup.Retrying, "List the messages and effects that wait for a retry.", "Nothing is retried.");

    public static Command RetryAll(AdminVerb verb) =>
        ChangeAll(verb, "retry", "Run all matching parked work once more.", [], async (call, filter, cancel) =>
        {
            var count = await new EntityApi(call).RetryAllAsync(filter, cancel);
            call.Say(new WorkChanged(count, null), $"Retried: {count}.");
        });

    private static Command List(AdminVerb verb, string state, string description, string whyEmpty)
    {
        var filters = new FilterOptions();
        var limit = EntitiesCommand.LimitOption();
        return verb.InNamespace(state, description, [.. filters.All, limit], async (call, cancel) =>
        {
            var filter = filters.Read(call, state);
            List<EntityItem> items;
            try
            {
                var listed = new EntityApi(call).ListAsync(filter, call.Parsed.GetValue(limit), cancel);
                items = await EntitiesCommand.TakeAsync(call, listed, limit);
            }
            catch (CommandException failure) when (EntityApi.NeedsUpgrade(failure))
            {
                var scanned = EntitiesCommand.ReadAsync(call, null, cancel)
                    .Where(value => WorkItem.Of(value.Name, value.Bytes) is { } item && filter.Matches(item))
                    .Select(EntityView.ItemOf).OfType<EntityItem>();
                items = await EntitiesCommand.TakeAsync(call, scanned, limit);
            }

            call.Show(items, EntitiesCommand.TableOf, whyEmpty);
        });
    }

    /// <summary>A command that shows the matching parked work, and changes it with <c>--yes</c>.</summary>
    public static Command ChangeAll(
        AdminVerb verb,
        string action,
        string description,
        IEnumerable<Symbol> options,
        Func<AdminCall, WorkFilter, CancellationToken, Task> change)
    {
        var filters = new FilterOptions();
        var yes = YesOption();
        return verb.InNamespace($"{action}-all", description, [.. filters.All, .. options, yes], async (call, cancel) =>
        {
            var api = new EntityApi(call);
            var filter = filters.Read(call, WorkGroup.Parked);
            var status = await api.GetStatusAsync(cancel);
            var groups = status.Work.Where(work => filter.Matches(work.Group)).ToList();
            if (status.WhyIncomplete is { } reason)
            {
                await call.Console.Error.WriteLineAsync(
                    SafeText.Visible($"The counts are incomplete: {reason}."), CancellationToken.None);
            }
            if (!call.Parsed.GetValue(yes))
            {
                call.Show(groups, StatusCommands.TableOf, "Nothing that matches is parked.");
                call.Note(groups.Count > 0 ? [$"Nothing was changed. To {action} these, add --yes."] : []);
                return;
            }

            await change(call, filter, cancel);
        });
    }

    public static Option<bool> YesOption() =>
        TypedOption.Flag("--yes", "Do it. Without this, it only shows what matches.");

    public static Option<string?> ClassOption() => TypedOption.Text("--class", "CLASS", "Only work of this class.");

    public static Option<string?> MethodOption() =>
        TypedOption.Text("--method", "METHOD", "Only work for this method.");

    /// <summary>An empty text, as from a variable that is not set, would match everything. Null: it is not given.
    /// </summary>
    public static string? ReadFilter(AdminCall call, Option<string?> option) => call.Parsed.GetValue(option) switch
    {
        "" => throw new CommandException(ExitCode.Usage, $"{option.Name} is empty"),
        var text => text,
    };

    private sealed class FilterOptions
    {
        private readonly Option<string?> type = ClassOption();
        private readonly Option<string?> method = MethodOption();

        private readonly Option<string?> cause =
            TypedOption.Text("--cause", "TYPE", "Only this cause, as 'divvy entities status' shows it.");

        public IEnumerable<Symbol> All => [type, method, cause];

        public WorkFilter Read(AdminCall call, string state) =>
            new(state, ReadFilter(call, type) ?? "", ReadFilter(call, method) ?? "", ReadFilter(call, cause) ?? "");
    }
}
