using System.CommandLine;
using Divvy.Cli.Admin;
using Divvy.Cli.Files;
using Divvy.Cli.Migrations;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Coordination.Admin;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Cli.Values;

/// <summary><c>divvy values</c>.</summary>
internal static class ValuesCommand
{
    private const int PreviewLength = 60;

    public static Command Create(AdminVerb verb) =>
        new("values", "Read, repair, export and import the values of a ShardStore, through their owners.")
        {
            List(verb), Get(verb), Set(verb), Delete(verb), Export(verb), Import(verb),
        };

    private static Command List(AdminVerb verb)
    {
        var key = new Argument<string?>("KEY") { Description = "Only this key.", Arity = ArgumentArity.ZeroOrOne };
        var limit = TypedOption.Number("--limit", 100, 1, ValueBatch.MaxValues, "Show at most this many values.");
        return verb.InNamespace("list", "List values in hash order.", [key, limit], async (call, cancel) =>
        {
            var (only, most) = (call.Parsed.GetValue(key), call.Parsed.GetValue(limit));
            var (values, next) = (new List<ValueView>(), default(string));
            do
            {
                var page = await new ValueClient(call).ListAsync(only, next, most - values.Count, cancel);
                values.AddRange(page.Values);
                next = page.Next;
            }
            while (next is not null && values.Count < most);
            Show(call, values.Take(most), $"{(only is null ? call.Namespace : $"'{only}'")} has no values.");
            if (next is not null || values.Count > most)
            {
                await call.Console.Error.WriteLineAsync(
                    "There may be more: raise --limit, or export them.", CancellationToken.None);
            }
        });
    }

    private static Command Get(AdminVerb verb)
    {
        var (key, name) = (KeyArgument(), NameOption());
        var file = TypedOption.Text("--file", "FILE", "Write the exact bytes to this new file.");
        return verb.InNamespace("get", "Show a value as JSON, or in base64.", [key, name, file], async (call, cancel) =>
        {
            var value = await new ValueClient(call)
                .GetAsync(call.Parsed.GetRequiredValue(key), call.Parsed.GetValue(name) ?? "", cancel);
            if (call.Parsed.GetValue(file) is { } path)
            {
                await PrivateFile.CreateAsync(path, stream => stream.WriteAsync(value.Bytes, cancel).AsTask());
                call.Say(new { File = path, Bytes = value.Bytes.Length }, $"Saved {path}: {value.Bytes.Length} bytes.");
                return;
            }
            await call.Console.Output.WriteLineAsync(
                call.Format == OutputFormat.Json ? JsonOf(call, value) : ValueText.Show(value.Bytes),
                CancellationToken.None);
            if (call.Format != OutputFormat.Json && ValueText.Expiry(value.ExpiresMs) is { } expiry)
                await call.Console.Error.WriteLineAsync($"It expires at {expiry}.", CancellationToken.None);
        });
    }

    private static Command Set(AdminVerb verb)
    {
        var (key, name) = (KeyArgument(), NameOption());
        var text = new Argument<string?>("VALUE") { Description = "JSON.", Arity = ArgumentArity.ZeroOrOne };
        var file = TypedOption.Text("--file", "FILE", "Read the value from this file; - is standard input.");
        var raw = TypedOption.Flag("--raw", "Store the bytes as they are, even if they are not JSON.");
        var life = TypedOption.OptionalDuration("--expires-in", "When the value expires. Default: never.");
        return verb.InNamespace(
            "set", "Create or replace a value, and its expiry.", [key, text, name, file, raw, life],
            async (call, cancel) =>
            {
                var (parsed, lifetime) = (call.Parsed, call.Parsed.GetValue(life)?.Value);
                if (lifetime <= TimeSpan.Zero)
                    throw new CommandException(ExitCode.Usage, "--expires-in must be positive");
                var bytes = ValueInput.Read(
                    parsed.GetValue(text), parsed.GetValue(file), parsed.GetValue(raw), call.Console);
                if (!parsed.GetValue(raw))
                    await RejectIfMarkedAsync(call, parsed.GetValue(name) ?? "", cancel);
                var expiresMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() + (long?)lifetime?.TotalMilliseconds;
                var changed = await new ValueClient(call).SetAsync(
                    parsed.GetRequiredValue(key), parsed.GetValue(name) ?? "", new(bytes, expiresMs ?? 0), cancel);
                call.Say(changed, $"Stored {bytes.Length} byte{(bytes.Length == 1 ? "" : "s")}.");
            });
    }

    /// <summary>JSON that is typed has no marks, so it would be read as a former form.</summary>
    private static async Task RejectIfMarkedAsync(AdminCall call, string name, CancellationToken cancel)
    {
        if (await new ValueClient(call).GetShapesAsync(cancel) is not { } view)
            return;
        var shapes = MigratingBuild.Find(ShapeTransfer.Unpack(view.Record), view.Sessions).Shapes;
        var places = shapes.Places.GetValueOrDefault(Place.IdOf(PlaceKind.State, name, "")) is { } state
            ? [state]
            : shapes.Places.Values.Where(place => place.Kind == PlaceKind.Value);
        if (shapes.Reach(places.Select(place => place.Type)).FirstOrDefault(type => type.Mark != 0) is not { } marked)
            return;
        throw new CommandException(
            ExitCode.Failed,
            $"the value can hold a {marked.Text}, whose form is marked by the white space after it. Save the value"
                + " with 'divvy values get --file', edit that file, and store it with --raw --file");
    }

    private static Command Delete(AdminVerb verb)
    {
        var (key, name) = (KeyArgument(), NameOption());
        return verb.InNamespace("delete", "Delete one value.", [key, name], async (call, cancel) => call.Say(
            await new ValueClient(call)
                .DeleteAsync(call.Parsed.GetRequiredValue(key), call.Parsed.GetValue(name) ?? "", cancel),
            "Deleted."));
    }

    private static Command Export(AdminVerb verb)
    {
        var consistent = TypedOption.Flag(
            "--consistent", "Pause writes, timers and messages meanwhile, so that the export shows one moment.");
        var command = Transfer(
            verb, "export", "Write all values as JSON Lines. It warns if values change meanwhile.",
            "The file to write, which must not exist; - is standard output.",
            (call, path, timeout, cancel) =>
                ValueExport.RunAsync(call, path, timeout, call.Parsed.GetValue(consistent), cancel));
        command.Options.Insert(0, consistent);
        return command;
    }

    private static Command Import(AdminVerb verb)
    {
        var pause = TypedOption.Flag("--pause", $"{PendingWork.PauseHelp} Writes are paused only during the import.");
        var asStored = TypedOption.Flag(
            "--as-stored", "For a file without a record of shapes: its enums have the numbers that are stored.");
        var replace = TypedOption.Flag(
            "--replace", "Take the whole namespace back to the file: delete all that it lacks. Implies --pause.");
        var keepOthers = TypedOption.Flag(
            "--keep-others", "Take the file's entities back, and keep all others, which have nothing to do with them.");
        var command = Transfer(
            verb, "import", "Store the values of a JSON Lines file. A complete export replaces its entities whole.",
            """The file to read, with lines such as {"key":"ann","value":1}; - is standard input.""",
            (call, path, timeout, cancel) => ValueImport.RunAsync(call, path, timeout, OptionsOf(call.Parsed), cancel));
        foreach (var option in new[] { asStored, keepOthers, replace, pause })
            command.Options.Insert(0, option);
        return command;

        ImportOptions OptionsOf(ParseResult parsed)
        {
            var scope = (parsed.GetValue(replace), parsed.GetValue(keepOthers)) switch
            {
                (true, true) => throw new CommandException(ExitCode.Usage, "--replace excludes --keep-others"),
                (true, _) => ImportScope.Replace,
                (_, true) => ImportScope.KeepOthers,
                _ => ImportScope.Unstated,
            };
            return new(parsed.GetValue(pause), parsed.GetValue(asStored), scope);
        }
    }

    private static Command Transfer(
        AdminVerb verb,
        string name,
        string description,
        string fileDescription,
        Func<AdminCall, string, TimeSpan, CancellationToken, Task> run)
    {
        var file = new Argument<string>("FILE") { Description = fileDescription };
        var timeout = TypedOption.Duration(
            "--timeout", Duration.Seconds(120), "How long to retry while a server or owner is unavailable.");
        return verb.InNamespace(name, description, [file, timeout], (call, cancel) =>
            run(call, call.Parsed.GetRequiredValue(file), call.Parsed.GetValue(timeout).Value, cancel));
    }

    public static Argument<string> KeyArgument() =>
        new("KEY") { Description = "The key. If it begins with @ or -, write -- before it, after all options." };

    private static Option<string?> NameOption() =>
        TypedOption.Text("--name", "NAME", "The value's name, as in new StateKey(key, name). Default: none.");

    private static string JsonOf(AdminCall call, ValueView value) =>
        ValueLine.Format(value, ValueLine.NeedsAscii(call.Console.Output));

    private static void Show(AdminCall call, IEnumerable<ValueView> values, string whyEmpty)
    {
        if (call.Format == OutputFormat.Json)
        {
            call.Console.Output.WriteLine($"[{string.Join(',', values.Select(one => $"\n  {JsonOf(call, one)}"))}\n]");
            return;
        }
        call.Show(values, all => new TextTable("KEY", "NAME", "BYTES", "EXPIRES", "VALUE").AddAll(all, one =>
        [
            one.Key, one.Name, one.Bytes.Length, ValueText.Expiry(one.ExpiresMs),
            ValueText.Show(one.Bytes, PreviewLength),
        ]), whyEmpty);
    }
}
