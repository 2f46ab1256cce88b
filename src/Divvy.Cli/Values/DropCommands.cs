using System.CommandLine;
using Divvy.Access.Text;
using Divvy.Cli.Admin;
using Divvy.Commands.Output;
using Divvy.StorageFormats;

namespace Divvy.Cli.Values;

/// <summary>The commands of <c>divvy entities</c> that drop parked work.</summary>
internal static class DropCommands
{
    public const string NoHandler = "No failure handler will run.";

    public static Command Drop(AdminVerb verb)
    {
        const string Description = "Drop a parked message, timer or effect, and run its failure handler.";
        var type = EntitiesCommand.TypeArgument();
        var key = ValuesCommand.KeyArgument();
        var id = EntitiesCommand.IdArgument();
        var noHandler = NoHandlerOption();
        return verb.InNamespace("drop", Description, [type, key, id, noHandler], async (call, cancel) =>
        {
            var parsed = call.Parsed;
            var dropped = await new DropApi(call, parsed.GetValue(noHandler)).DropAsync(
                parsed.GetRequiredValue(type), parsed.GetRequiredValue(key), parsed.GetRequiredValue(id), cancel);
            var handler = dropped.Handlers > 0 ? "Its failure handler will run." : NoHandler;
            call.Say(dropped, $"Dropped. {handler}");
        });
    }

    public static Command DropAll(AdminVerb verb)
    {
        const string Description = "Drop all matching parked work, and run its failure handlers.";
        var noHandler = NoHandlerOption();
        return WorkCommands.ChangeAll(verb, "drop", Description, [noHandler], (call, filter, cancel) =>
            DropAllAsync(call, filter, call.Parsed.GetValue(noHandler), cancel));
    }

    public static Option<bool> NoHandlerOption() =>
        new("--no-handler") { Description = "Run no failure handler, so nothing is refunded or undone." };

    private static async Task DropAllAsync(
        AdminCall call, WorkFilter filter, bool skipsHandler, CancellationToken cancel)
    {
        var dropped = await new DropApi(call, skipsHandler).DropAllAsync(filter, cancel);
        var handlers = dropped.Handlers > 0 ? $"Failure handlers that will run: {dropped.Handlers}." : NoHandler;
        call.Say(dropped, $"Dropped: {dropped.Count}. {handlers}");
        if (dropped.DescribeKept() is { } kept)
            throw new CommandException(ExitCode.Conflict, SafeText.Visible(kept.TrimEnd('.')));
    }
}
