using System.CommandLine;
using System.Runtime.CompilerServices;
using Divvy.Cli.Admin;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Coordination.Admin;
using Divvy.StorageFormats;

namespace Divvy.Cli.Values;

/// <summary><c>divvy entities</c>. It reads and writes the entities' values, with the roles of <c>divvy values</c>.
/// </summary>
internal static class EntitiesCommand
{
    private const int PreviewLength = 60;
    private const int ShownEvents = 10;

    public static Command Create(AdminVerb verb) =>
        new("entities", "Show entities, retry or drop parked work, rebuild projections, and replay sources.")
        {
            StatusCommands.Status(verb), StatusCommands.Exceptions(verb), List(verb), Show(verb),
            WorkCommands.Parked(verb), WorkCommands.Retrying(verb), Retry(verb), DropCommands.Drop(verb),
            WorkCommands.RetryAll(verb), DropCommands.DropAll(verb), PendingCommand.Create(verb),
            Timer(verb, "fire", "Fire a timer now.", "It fires now. A recurring timer then continues from now."),
            Timer(verb, "cancel", "Delete a timer.", "Cancelled."),
            ProjectionCommands.List(verb), ProjectionCommands.Rebuild(verb), ProjectionCommands.Adopt(verb),
            SourceCommands.Rewind(verb), SourceCommands.Skip(verb), SourceCommands.Replay(verb),
        };

    private static Command List(AdminVerb verb)
    {
        var (type, limit) = (TypeArgument(), LimitOption());
        return verb.InNamespace("list", "List the entities of a class that have a state.", [type, limit],
            async (call, cancel) =>
            {
                var name = call.Parsed.GetRequiredValue(type);
                var found = await TakeAsync(call, ReadAsync(call, null, cancel).Where(one => one.Name == name), limit);
                call.Show(
                    found.ConvertAll(one => new { one.Key, State = ValueText.Show(one.Bytes, PreviewLength) }),
                    all => new TextTable("KEY", "STATE").AddAll(all, one => [one.Key, one.State]),
                    $"No {name} in {call.Namespace} has a state. The class's name is case-sensitive.");
            });
    }

    private static Command Show(AdminVerb verb)
    {
        var (type, key) = (TypeArgument(), ValuesCommand.KeyArgument());
        return verb.InNamespace("show", "Show an entity's state, collections, work and events.", [type, key],
            async (call, cancel) =>
            {
                var view = await ReadEntityAsync(
                    call, call.Parsed.GetRequiredValue(type), call.Parsed.GetRequiredValue(key), cancel);
                if (call.Format != OutputFormat.Json)
                    await call.Console.Output.WriteLineAsync($"State: {view.State ?? "none"}", CancellationToken.None);
                call.Show(view, all => TableOf(all.Items), "No timers or messages.");
                call.Note(view.Collections.Select(one => $"Collection {one.Name}: {one.Count} items"));
                call.Note(view.Events.Take(ShownEvents).Select(one => $"Event {one.Sequence}: {one.Value}"));
                if (view.Omitted > 0)
                {
                    await call.Console.Error.WriteLineAsync(
                        $"{view.Omitted} more values are not shown.", CancellationToken.None);
                }
            });
    }

    private static async Task<EntityView> ReadEntityAsync(
        AdminCall call, string type, string key, CancellationToken cancel)
    {
        try
        {
            return await new EntityApi(call).GetEntityAsync(type, key, cancel);
        }
        catch (CommandException failure) when (ValueClient.IsOfOlderServer(failure))
        {
            var view = EntityView.Of(type, await ReadAsync(call, key, cancel).ToListAsync(cancel));
            return view.IsEmpty
                ? throw new CommandException(ExitCode.NotFound, $"{type} '{key}' has no state, timers or messages")
                : view;
        }
    }

    private static Command Timer(AdminVerb verb, string action, string description, string done)
    {
        var type = TypeArgument();
        var key = ValuesCommand.KeyArgument();
        var name = new Argument<string>("TIMER") { Description = "Its ID in 'divvy entities show'." };
        return verb.InNamespace($"{action}-timer", description, [type, key, name], async (call, cancel) =>
        {
            var parsed = call.Parsed;
            var changed = await new EntityApi(call).ChangeTimerAsync(
                action, parsed.GetRequiredValue(type), parsed.GetRequiredValue(key), parsed.GetRequiredValue(name),
                cancel);
            call.Say(changed, done);
        });
    }

    private static Command Retry(AdminVerb verb)
    {
        var type = TypeArgument();
        var key = ValuesCommand.KeyArgument();
        var id = IdArgument();
        return verb.InNamespace("retry", "Run a parked message once more.", [type, key, id], (call, cancel) =>
        {
            var parsed = call.Parsed;
            return RetryAsync(
                call, parsed.GetRequiredValue(type), parsed.GetRequiredValue(key), parsed.GetRequiredValue(id), cancel);
        });
    }

    private static async Task RetryAsync(AdminCall call, string type, string key, string id, CancellationToken cancel)
    {
        var parked = ValueNames.Of(type, ValueKind.Parked, id);
        if (!await ReadAsync(call, key, cancel).AnyAsync(value => value.Name == parked, cancel))
            throw NotParked(type, key, id);
        var (name, expiresMs) = EntityItem.RetryOrder(type, id);
        var changed = await new ValueClient(call).SetAsync(key, name, new([], expiresMs), cancel);
        call.Say(changed, "It will run now. If it fails again, it stays parked: see 'divvy entities show'.");
    }

    public static CommandException NotParked(string type, string key, string id) =>
        new(ExitCode.NotFound, $"{type} '{key}' has no parked message {id}");

    public static Argument<string> TypeArgument() => new("CLASS") { Description = "The entity's class." };

    public static Argument<string> IdArgument() => new("ID") { Description = "As 'divvy entities parked' shows it." };

    public static Option<int> LimitOption() =>
        TypedOption.Number("--limit", 100, 1, 1_000_000, "Show at most this many.");

    /// <summary>Reads the values of one key, or all of them.</summary>
    public static async IAsyncEnumerable<ValueView> ReadAsync(
        AdminCall call, string? key, [EnumeratorCancellation] CancellationToken cancel)
    {
        string? next = null;
        do
        {
            var page = await new ValueClient(call).ListAsync(key, next, ValueBatch.MaxValues, cancel);
            foreach (var value in page.Values.Where(one => !Bookkeeping.IsLoadedAlone(one.Name)))
                yield return value;
            next = page.Next;
        }
        while (next is not null);
    }

    public static async Task<List<T>> TakeAsync<T>(AdminCall call, IAsyncEnumerable<T> all, Option<int> limit)
    {
        var most = call.Parsed.GetValue(limit);
        var found = await all.Take(most + 1).ToListAsync();
        if (found.Count > most)
            await call.Console.Error.WriteLineAsync("There are more: raise --limit.");
        return [.. found.Take(most)];
    }

    public static TextTable TableOf(IEnumerable<EntityItem> items) =>
        new TextTable("CLASS", "KEY", "KIND", "ID", "CALL", "TIME", "NOTE", "ATTEMPTS", "ERROR").AddAll(items, one =>
        [
            one.Type, one.Key, one.Kind, one.Id, one.Call, ValueText.Expiry(one.At?.ToUnixTimeMilliseconds() ?? 0),
            one.Note, one.Attempts, one.Error,
        ]);
}
