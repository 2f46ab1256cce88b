using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Coordination.Admin;

namespace Divvy.Cli.Admin;

/// <summary><c>divvy instances</c>, and what an operator says about one: cordon, uncordon, drain.</summary>
internal static class InstanceCommand
{
    public static Command Create(AdminVerb verb) => new("instances", "List and manage the instances of a namespace.")
    {
        Aliases = { "instance" },
        Subcommands =
        {
            verb.InNamespace("list", "List the instances of a namespace.", [], async (call, cancel) => call.Show(
                await call.Client.GetAsync<IReadOnlyList<InstanceView>>(call.Path("instances"), cancel),
                Table,
                $"No instance of {call.Namespace} is running. 'divvy client -n {call.Namespace}' starts a demo.")),
        },
    };

    public static Command Cordon(AdminVerb verb) =>
        Say(verb, "cordon", "Stop assigning new shards to an instance; it keeps those it has.");

    public static Command Uncordon(AdminVerb verb) => Say(verb, "uncordon", "Undo a cordon or a drain.");

    public static Command Drain(AdminVerb verb) =>
        Say(verb, "drain", "Move all shards off an instance and assign it no new ones.");

    private static Command Say(AdminVerb verb, string word, string description)
    {
        var instance = new Argument<string>("INSTANCE") { Description = "The instance ID." };
        return verb.InNamespace(word, description, [instance], async (call, cancel) =>
        {
            var path = call.Path("instances", call.Parsed.GetRequiredValue(instance), word);
            var answer = await call.Client.PostAsync<InstanceView>(path, body: null, cancel);
            call.Show(answer, one => Table([one]));
        });
    }

    private static string HealthOf(InstanceView instance) => instance.RetryInMs > 0
        ? $"{instance.Health}, retry in {new Duration(TimeSpan.FromMilliseconds(instance.RetryInMs))}"
        : instance.Health;

    private static TextTable Table(IReadOnlyList<InstanceView> instances)
    {
        string[] ofNodes = instances.Any(instance => instance.Member is not null) ? ["MEMBER"] : [];
        return new TextTable(
            [
                "INSTANCE", "LIVE", "STATUS", "SHARDS", "STANDBYS", "MOVES", "REQ/S", "BUSY", "CAPACITY", "ZONE",
                "ADDRESS", "SESSION", .. ofNodes, "HEALTH", "TROUBLE",
            ])
            .AddAll(instances, instance =>
            [
                instance.Id, instance.Live ? "yes" : "no", instance.Status, instance.Shards, instance.Standbys,
                instance.Moves, instance.RequestsPerSecond, instance.Busy, instance.Capacity, instance.Zone,
                instance.Address, instance.Session, .. ofNodes.Select(_ => instance.Member), HealthOf(instance),
                instance.Trouble,
            ]);
    }
}
