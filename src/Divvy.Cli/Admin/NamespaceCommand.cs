using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Coordination.Admin;

namespace Divvy.Cli.Admin;

/// <summary><c>divvy ns</c>.</summary>
internal static class NamespaceCommand
{
    public static Command Create(AdminVerb verb)
    {
        var command = new Command("ns", "Manage namespaces. Each namespace is one sharded service.")
        {
            List(verb), Show(verb), New(verb), Change(verb), Pause(verb), Resume(verb), Delete(verb),
        };
        command.Aliases.Add("namespace");
        command.Aliases.Add("namespaces");
        return command;
    }

    private static Command List(AdminVerb verb) => verb.Global("list", "List namespaces.", [], async (call, cancel) =>
        call.Show(
            await call.Client.GetAsync<IReadOnlyList<NamespaceView>>("namespaces", cancel),
            Table,
            "There is no namespace, or none that you may view. 'divvy ns create NAME' creates one."));

    private static Command Show(AdminVerb verb)
    {
        var name = Name();
        return verb.Global("show", "Show a namespace.", [name], async (call, cancel) =>
            call.Show(await call.Client.GetAsync<NamespaceView>(Path(call, name), cancel), Details));
    }

    private static Command New(AdminVerb verb)
    {
        var name = Name();
        var options = new NamespaceOptions();
        return verb.Global("create", "Create a namespace.", [name, .. options.ForCreation], async (call, cancel) =>
        {
            var body = options.Creation(call.Parsed.GetRequiredValue(name), call.Parsed);
            call.Show(await call.Client.PostAsync<NamespaceView>("namespaces", body, cancel), Details);
        });
    }

    private static Command Change(AdminVerb verb)
    {
        var name = Name();
        var options = new NamespaceOptions();
        return verb.Global(
            "change",
            "Change a namespace. Settings that you don't specify keep their values.",
            [name, .. options.ForChange],
            async (call, cancel) =>
            {
                var body = options.Change(call.Parsed);
                call.Show(await call.Client.PatchAsync<NamespaceView>(Path(call, name), body, cancel), Details);
            });
    }

    private static Command Pause(AdminVerb verb)
    {
        var name = Name();
        var writes = TypedOption.Flag("--writes", "Also reject the application's writes. Imports still work.");
        return verb.Global(
            "pause",
            "Have the timers and messages of entities wait, and return when every instance has confirmed it.",
            [name, writes],
            async (call, cancel) =>
            {
                var space = call.Parsed.GetRequiredValue(name);
                var pauses = new PauseClient(call with { Namespace = space }, TimeProvider.System);
                var pause = await pauses.PauseAsync(new(call.Parsed.GetValue(writes)), cancel);
                var kept = pause.Paused is "writes" && !call.Parsed.GetValue(writes)
                    ? " Its writes stay paused too."
                    : "";
                var text = $"Paused.{kept} Run 'divvy ns resume {space}' to continue.";
                call.Say(await pauses.ConfirmAsync(pause, cancel), text);
            });
    }

    private static Command Resume(AdminVerb verb)
    {
        var name = Name();
        var force = TypedOption.Flag("--force", "Also after an unfinished import, keeping what it has left.");
        return verb.Global("resume", "End a pause.", [name, force], async (call, cancel) =>
        {
            var own = call with { Namespace = call.Parsed.GetRequiredValue(name) };
            var pauses = new PauseClient(own, TimeProvider.System);
            var space = await pauses.ResumeAsync(null, call.Parsed.GetValue(force), cancel);
            var held = "It stays paused until an export or an import has ended, or for a minute if that was killed.";
            call.Say(space, space.Paused is null ? "Resumed." : held);
        });
    }

    private static Command Delete(AdminVerb verb)
    {
        var name = Name();
        return verb.Global(
            "delete", "Close the shards of a namespace, then remove it.", [name], async (call, cancel) =>
                call.Show(await call.Client.DeleteAsync<NamespaceView>(Path(call, name), cancel), Details));
    }

    private static Argument<string> Name()
    {
        var name = new Argument<string>("NAME") { Description = "The namespace." };
        name.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: "" }])
                result.AddError("NAME is empty: name a namespace.");
        });
        return name;
    }

    private static string Path(AdminCall call, Argument<string> name) =>
        $"namespaces/{Uri.EscapeDataString(call.Parsed.GetRequiredValue(name))}";

    private static TextTable Table(IReadOnlyList<NamespaceView> spaces) =>
        new TextTable("NAMESPACE", "LAYOUT", "MODE", "STRATEGY", "SHARDS", "OWNED", "MOVING", "INSTANCES", "LEADER")
            .AddAll(spaces, space =>
            [
                space.Paused is null ? space.Name : $"{space.Name} (paused)", space.Layout, space.Mode, space.Strategy,
                space.Shards, space.ShardsOwned, space.ShardsMoving, space.Instances, space.Leader,
            ]);

    private static TextTable Details(NamespaceView space) => new TextTable("SETTING", "VALUE")
        .Add("name", space.Name)
        .Add("layout", space.Layout)
        .Add("mode", space.Mode)
        .Add("strategy", space.Strategy)
        .Add("shards", Shards(space))
        .AddAll(Settings(space), row => [row.Key, string.Concat(row) is { Length: > 0 } text ? text : null])
        .Add("leader", space.Leader)
        .Add("instances", Text(space.Instances))
        .Add("shards owned", Text(space.ShardsOwned))
        .Add("shards moving", Text(space.ShardsMoving))
        .Add("paused", space.Paused ?? "no")
        .Add("being deleted", space.Deleting ? "yes" : "no");

    private static string Shards(NamespaceView space) => space switch
    {
        { GrowsTo: null } => Text(space.Shards),
        { GrowthWait: null } => $"{space.Shards}, growing to {space.GrowsTo}",
        _ => $"{space.Shards}, waiting to grow to {space.GrowsTo}, because {space.GrowthWait}",
    };

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>The formatted values of each row. A value is null if the namespace has no such setting.</summary>
    private static IEnumerable<IGrouping<string, string?>> Settings(NamespaceView space)
    {
        var values = JsonSerializer.SerializeToNode(space, AdminJson.Default.NamespaceView)!;
        return NamespaceSettings.Numbers.Where(setting => setting.Row is not null).GroupBy(
            setting => setting.Row!,
            setting => (double?)values[setting.Name] is { } value ? Text(setting, value) : null);
    }

    private static string Text(NamespaceSetting setting, double value) => string.Format(
        CultureInfo.InvariantCulture,
        setting.RowFormat,
        setting.IsDuration ? new Duration(TimeSpan.FromMilliseconds(value)) : value);
}
