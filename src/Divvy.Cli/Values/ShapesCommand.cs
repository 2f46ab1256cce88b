using System.CommandLine;
using Divvy.Cli.Admin;
using Divvy.Cli.Migrations;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Coordination.Admin;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Cli.Values;

/// <summary><c>divvy shapes</c>.</summary>
internal static class ShapesCommand
{
    private static readonly TimeSpan RetryTime = TimeSpan.FromSeconds(5);

    public static Command Create(AdminVerb verb)
    {
        var space = new Argument<string>("NAMESPACE") { Description = "The namespace that the build will serve." };
        var file = new Argument<string>("FILE") { Description = "The build's file of shapes; - is standard input." };
        var noCounts = TypedOption.Flag("--no-counts", "Do not count the affected values, which reads all values.");
        var check = verb.Global(
            "check",
            "Compare a build with what a namespace stores and runs. Exits with 1 if the build would be rejected.",
            [space, file, noCounts],
            (call, cancel) => CheckAsync(
                call with { Namespace = AdminVerb.Checked(call.Parsed.GetRequiredValue(space)) },
                call.Parsed.GetRequiredValue(file),
                counts: !call.Parsed.GetValue(noCounts),
                cancel));
        var migrations = verb.InNamespace(
            "migrations",
            "Count the stored values that still need each migration of the deployed build. Reads all values.",
            [],
            CountMigrationsAsync);
        return new("shapes", "Check changes of stored types before a deployment, and finish migrations.")
        {
            check, migrations, RewriteCommand.Create(verb),
        };
    }

    private static async Task CountMigrationsAsync(AdminCall call, CancellationToken cancel)
    {
        var view = await GetShapesAsync(call, cancel);
        var (shapes, forms) = MigratingBuild.Find(ShapeTransfer.Unpack(view.Record), view.Sessions);
        var counts = new MigrationCounts(shapes, forms);
        if (counts.Places.Count > 0)
            await ReadValuesAsync(call, counts.Add, cancel);
        var report = MigrationReport.Of(call.Namespace, shapes, counts);
        call.Say(report, report.ToLines());
    }

    private static async Task<ShapesView> GetShapesAsync(AdminCall call, CancellationToken cancel) =>
        await new ValueClient(call).GetShapesAsync(cancel) ?? throw new CommandException(
            ExitCode.Failed, "the server runs an older version without 'divvy shapes': upgrade it");

    private static async Task CheckAsync(AdminCall call, string path, bool counts, CancellationToken cancel)
    {
        var build = await ReadAsync(call, path, cancel);
        var view = await GetShapesAsync(call, cancel);
        var record = ShapeTransfer.Unpack(view.Record);
        var changes = Decide(record, build, view);
        var needsCounts = counts && changes.Any(change => !change.IsOfRollout);
        var stored = needsCounts ? await CountAsync(call, changes, cancel) : null;
        var report = ShapeReport.Of(call.Namespace, record.Versions.Count, changes, stored);
        call.Say(report, report.ToLines());
        if (!report.IsCompatible)
            throw new CommandException(ExitCode.Failed, $"this build would serve no shard of {call.Namespace}");
    }

    private static async Task<ShapeSet> ReadAsync(AdminCall call, string path, CancellationToken cancel)
    {
        using var reader = new StreamReader(ValueFiles.OpenRead(path, call.Console));
        try
        {
            return ShapeFile.Parse(await reader.ReadToEndAsync(cancel));
        }
        catch (InvalidDataException invalid)
        {
            throw new CommandException(ExitCode.Usage, $"{ValueFiles.NameOf(path)}: {invalid.Message}", invalid);
        }
    }

    private static IReadOnlyList<ShapeChange> Decide(ShapeRecord record, ShapeSet build, ShapesView view)
    {
        var applicant = new ShapeApplicant(build)
        {
            LiveSessions = [.. view.Sessions, .. view.OlderSessions],
            HasOlderInstances = view.OlderSessions.Except(record.Sessions.Select(one => one.Session)).Any(),
        };
        try
        {
            return ShapeAdmission.Decide(record, applicant).Changes;
        }
        catch (InvalidOperationException failure)
        {
            throw new CommandException(ExitCode.Failed, failure.Message, failure);
        }
    }

    /// <summary>Null: the values cannot be read. The changes matter even so.</summary>
    private static async Task<StoredCounts?> CountAsync(
        AdminCall call, IReadOnlyList<ShapeChange> changes, CancellationToken cancel)
    {
        var counts = new StoredCounts(changes.Select(change => change.Place));
        try
        {
            await ReadValuesAsync(call, counts.Add, cancel);
            return counts;
        }
        catch (CommandException failure)
        {
            await call.Console.Error.WriteLineAsync(
                $"Warning: the values were not counted: {failure.Message}", CancellationToken.None);
            return null;
        }
    }

    private static async Task ReadValuesAsync(AdminCall call, Action<string, byte[]> count, CancellationToken cancel)
    {
        using var run = new TransferRun(call.Console, "Counted", RetryTime, TimeProvider.System);
        string? from = null;
        do
        {
            var page = await run.RetryAsync(() => new ValueClient(call).ExportAsync(from, cancel), cancel);
            foreach (var value in page.Values)
                count(value.Name, value.Bytes);
            run.Advance(page.Values.Count, share: null);
            from = page.Next;
        }
        while (from is not null);
    }
}
