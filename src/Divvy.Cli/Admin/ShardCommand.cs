using System.CommandLine;
using System.Globalization;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Coordination.Admin;

namespace Divvy.Cli.Admin;

/// <summary><c>divvy shards</c>, and what is done to one shard: move, pin, unpin.</summary>
internal static class ShardCommand
{
    public static Command Create(AdminVerb verb)
    {
        const string Description = "List and manage shards. Add and finish shards of listed namespaces.";
        var command = new Command("shards", Description)
        {
            List(verb), Show(verb), Add(verb), Finish(verb),
        };
        command.Aliases.Add("shard");
        return command;
    }

    public static Command Move(AdminVerb verb) =>
        Towards(verb, "move", "Move a shard to an instance.", to => new MoveRequest(to));

    public static Command Pin(AdminVerb verb) =>
        Towards(verb, "pin", "Move a shard to an instance and keep it there.", to => new PinRequest(to));

    public static Command Split(AdminVerb verb)
    {
        var at = TypedOption.Text(
            "--at", "HASH", "The first hash of the second half, 16 hex digits; default: the median of its load.");
        return Reshape(
            verb, "split", "Split a shard of a namespace that has the ranges layout.", at,
            parsed => new SplitRequest(parsed.GetValue(at)));
    }

    public static Command Merge(AdminVerb verb)
    {
        var with = TypedOption.Text("--with", "SHARD", "The adjacent shard. Default: the one with higher keys.");
        return Reshape(
            verb, "merge", "Merge a shard with an adjacent shard on the same instance.", with,
            parsed => new MergeRequest(parsed.GetValue(with)));
    }

    public static Command Unpin(AdminVerb verb) => Change(verb, "unpin", "Remove a pin.", [], _ => null);

    private static Command List(AdminVerb verb)
    {
        var instance = TypedOption.Text("--instance", "ID", "Show only the shards of this instance.");
        return verb.InNamespace("list", "List the shards of a namespace.", [instance], async (call, cancel) =>
        {
            var query = call.Parsed.GetValue(instance) is { } id ? $"?instance={Uri.EscapeDataString(id)}" : "";
            var shards = await call.Client.GetAsync<IReadOnlyList<ShardView>>(call.Path("shards") + query, cancel);
            call.Show(shards, Table, call.Parsed.GetValue(instance) is { } idle
                ? $"{idle} has no shard. 'divvy instances -n {call.Namespace}' shows whether it runs and takes any."
                : $"{call.Namespace} has no shard yet. If its layout is listed, 'divvy shards add' creates them.");
        });
    }

    private static Command Show(AdminVerb verb)
    {
        var shard = Shard();
        return verb.InNamespace("show", "Show a shard.", [shard], async (call, cancel) => Print(
            call,
            await call.Client.GetAsync<ShardView>(call.Path("shards", call.Parsed.GetRequiredValue(shard)), cancel)));
    }

    private static Command Add(AdminVerb verb)
    {
        var shards = new Argument<string[]>("SHARD")
        {
            Description = "The shards to add.",
            Arity = ArgumentArity.OneOrMore,
        };
        var parents = new Option<string[]>("--parent")
        {
            Description = "A finished shard that they continue. Can be specified more than once.",
            HelpName = "SHARD",
        };
        const string Description = "Add shards to a listed namespace. Existing shards are unchanged.";
        return verb.InNamespace("add", Description, [shards, parents], async (call, cancel) =>
        {
            var named = call.Parsed.GetRequiredValue(shards);
            var body = new ShardsAdd
            {
                Shards = [.. named.Select(id => new ShardAdd { Id = id, Parents = call.Parsed.GetValue(parents) })],
            };
            var added = await call.Client.PostAsync<ShardsAdded>(call.Path("shards"), body, cancel);
            call.Show(
                added, all => new TextTable("SHARD", "OUTCOME").AddAll(all.Shards, shard => [shard.Id, shard.Outcome]));
        });
    }

    private static Command Finish(AdminVerb verb) => Change(
        verb,
        "finish",
        "Finish a shard of a listed namespace: its owner yields, then it is removed permanently.",
        [],
        _ => null);

    private static Command Towards(AdminVerb verb, string word, string description, Func<string?, object> body)
    {
        var to = new Option<string>("--to") { Description = "The instance.", HelpName = "INSTANCE", Required = true };
        return Change(verb, word, description, [to], parsed => body(parsed.GetValue(to)));
    }

    private static Command Change(
        AdminVerb verb, string word, string description, Option[] options, Func<ParseResult, object?> body)
    {
        var shard = Shard();
        return verb.InNamespace(word, description, [shard, .. options], async (call, cancel) =>
            Print(call, await call.Client.PostAsync<ShardView>(
                call.Path("shards", call.Parsed.GetRequiredValue(shard), word), body(call.Parsed), cancel)));
    }

    private static Command Reshape(
        AdminVerb verb, string word, string description, Option option, Func<ParseResult, object> body)
    {
        var shard = Shard();
        return verb.InNamespace(word, description, [shard, option], async (call, cancel) => call.Show(
            await call.Client.PostAsync<IReadOnlyList<ShardView>>(
                call.Path("shards", call.Parsed.GetRequiredValue(shard), word), body(call.Parsed), cancel),
            Table));
    }

    private static Argument<string> Shard() => new("SHARD") { Description = "The shard." };

    private static void Print(AdminCall call, ShardView shard) => call.Show(shard, one => Table([one]));

    private static TextTable Table(IReadOnlyList<ShardView> shards) =>
        new TextTable(
                "SHARD", "OWNER", "PHASE", "NEXT", "GENERATION", "REQ/S", "BUSY", "STANDBYS", "PIN", "SINCE", "REASON")
            .AddAll(shards, shard =>
            [
                shard.Id, shard.Owner, shard.Phase, shard.Next, shard.Generation, shard.RequestsPerSecond,
                shard.Busy, string.Join(',', shard.Standbys),
                shard.Pin, shard.Since?.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture),
                shard.Reason,
            ]);
}
