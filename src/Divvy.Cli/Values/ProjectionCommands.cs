using System.CommandLine;
using System.Globalization;
using Divvy.Cli.Admin;
using Divvy.Commands.Output;
using Divvy.Records;

namespace Divvy.Cli.Values;

/// <summary><c>divvy entities projections</c> and <c>rebuild</c>. They read and delete the projections' records.
/// </summary>
internal static class ProjectionCommands
{
    public static Command List(AdminVerb verb) => verb.InNamespace(
        "projections", "Show how far each projection has copied the existing entities.", [],
        async (call, cancel) => call.Show(
            await ReadAsync(call, cancel),
            all => new TextTable("PROJECTION", "STATE", "COPIED").AddAll(all, one =>
            [
                one.Name, one.IsFilled ? "filled" : "filling",
                string.Create(CultureInfo.InvariantCulture, $"{Math.Floor(100 * one.Progress)}%"),
            ]),
            $"No projection has reported in {call.Namespace}."));

    public static Command Rebuild(AdminVerb verb)
    {
        var name = new Argument<string>("PROJECTION") { Description = "As 'divvy entities projections' shows it." };
        return verb.InNamespace("rebuild", "Have a projection copy all entities again.", [name], async (call, cancel) =>
        {
            var projection = call.Parsed.GetRequiredValue(name);
            if (!(await ReadAsync(call, cancel)).Exists(one => one.Name == projection))
                throw new CommandException(ExitCode.NotFound, $"{call.Namespace} has no projection {projection}");
            call.Say(
                await new ValueClient(call).DeleteAsync(FillRecord.Key, FillRecord.NameOf(projection), cancel),
                "It begins within ten seconds. 'divvy entities projections' shows its progress.");
        });
    }

    private static async Task<List<Projection>> ReadAsync(AdminCall call, CancellationToken cancel)
    {
        List<Projection> all = [];
        await foreach (var value in EntitiesCommand.ReadAsync(call, FillRecord.Key, cancel))
        {
            if (ValueNames.Parse(value.Name) is not ("", ValueNames.Fill, var name))
                continue;
            var record = FillRecord.Parser.ParseFrom(value.Bytes);
            all.Add(new(name, record.IsFilled, record.Progress));
        }

        return all;
    }

    private sealed record Projection(string Name, bool IsFilled, double Progress);
}
