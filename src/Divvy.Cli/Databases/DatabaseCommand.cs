using System.CommandLine;
using Divvy.Cli.Values;
using Divvy.Client.Storage;
using Divvy.Client.Storage.Leases;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Coordination.Layout;
using Divvy.PostgreSql;

namespace Divvy.Cli.Databases;

/// <summary><c>divvy database</c>. It connects to the database itself, because it is needed when no cluster serves.
/// </summary>
internal sealed class DatabaseCommand(CommandConsole console)
{
    private const string Variable = "DIVVY_DATABASE";

    private static readonly TimeSpan retryEvery = TimeSpan.FromSeconds(5);

    private delegate Task Run(DatabaseAdmin admin, CommandCall call, CancellationToken cancel);

    public Command Create() => new("database", "Show and decide which cluster uses a ShardStore's PostgreSQL database.")
    {
        List(), Allow(), Accept(), Migrate(),
    };

    private static Argument<string> NamespaceArgument() => new("NAMESPACE") { Description = "The namespace." };

    private static string NamespaceOf(CommandCall call, Argument<string> argument) =>
        call.Parsed.GetRequiredValue(argument) is var name && StoreLayout.IsName(name)
            ? name
            : throw new CommandException(ExitCode.Usage, "NAMESPACE is not the name of a namespace");

    private static string StateOf(LeaseRow row) => row switch
    {
        { AwaitsEpoch: true } => "accepted, waits for its cluster",
        { Cluster: "" } => "not used by this version",
        { HasLostWrites: true } => "has lost writes",
        { IsExpired: true } => "stopped",
        _ => "in use",
    };

    private Command List() => Verb("list", "List the cluster of each namespace.", [], async (admin, call, cancel) =>
    {
        List<Use> uses = [];
        foreach (var space in await admin.Leases.ListAsync(cancel))
        {
            var row = await admin.Leases.ReadAsync(space, cancel);
            var heartbeat = DateTimeOffset.UnixEpoch.AddMicroseconds(row.HeartbeatMicros);
            uses.Add(new(
                space, StateOf(row), row.Name, row.Cluster, row.Epoch, row.HeartbeatMicros == 0 ? null : heartbeat,
                row.AllowedName));
        }

        var columns = new TextTable("NAMESPACE", "STATE", "NAME", "CLUSTER", "EPOCH", "HEARTBEAT", "ALLOWED NAME");
        call.Show(uses, all => columns.AddAll(all, use =>
        [
            use.Namespace, use.State, use.Name, use.Cluster, use.Epoch, use.Heartbeat?.ToString("u"), use.AllowedName,
        ]), "No cluster has used this schema.");
    });

    private Command Allow()
    {
        var space = NamespaceArgument();
        var name = new Argument<string>("NAME") { Description = "The new cluster's name, such as Shop/Production." };
        return Verb(
            "allow",
            "Let a cluster with another name take over a namespace, once the current one has stopped.",
            [space, name],
            async (admin, call, cancel) =>
            {
                var row = await ReadUsedAsync(admin.Leases, NamespaceOf(call, space), cancel);
                var allowed = call.Parsed.GetRequiredValue(name).Trim();
                await admin.Leases.AllowAsync(row.Namespace, allowed, cancel);
                call.Say(
                    new { row.Namespace, AllowedName = allowed },
                    row.Cluster is ""
                        ? $"The cluster '{allowed}' takes over {row.Namespace} as soon as it runs."
                        : $"The cluster '{allowed}' can take over {row.Namespace} when '{row.Name}' has stopped.");
            });
    }

    private Command Accept()
    {
        var space = NamespaceArgument();
        var isEmpty = TypedOption.Flag("--empty", "Accept a database that no cluster has used for the namespace.");
        var pause = TypedOption.Flag("--pause", PendingWork.PauseHelp);
        return Verb(
            "accept",
            "Have the cluster continue with this database as it is: after a restore, a loss of writes, or a move.",
            [space, isEmpty, pause],
            async (admin, call, cancel) =>
            {
                var name = NamespaceOf(call, space);
                var pauses = call.Parsed.GetValue(pause);
                var version = await admin.CheckAsync();
                // Schema 1 cannot record an acceptance, and schema 2 cannot record a pause.
                if (pauses || version == 1)
                    version = await MigrateAsync(admin, version, cancel);
                if (!call.Parsed.GetValue(isEmpty))
                    await ReadUsedAsync(admin.Leases, name, cancel);
                var paused = pauses ? await CountWorkAsync(admin, name, cancel) : null;
                var endsPause = !pauses && (await admin.Leases.ReadAsync(name, cancel)).IsPaused;
                if (version == 2)
                    await admin.Leases.AcceptAsync(name, cancel);
                else
                    await admin.Leases.AcceptAsync(name, pauses, cancel);
                call.Say(
                    new { Namespace = name, Paused = paused },
                    $"Accepted. The instances of {name} that reach this database load their shards again, and all"
                        + " others stop serving.");
                call.Note(paused?.ToLines() ?? []);
                if (endsPause)
                    call.Note("This cancels the pause of the previous acceptance. To keep it, add --pause.");
            });
    }

    private Command Migrate() => Verb(
        "migrate",
        "Check the schema, and migrate it while instances keep working. Connect as the owner of its tables.",
        [],
        async (admin, call, cancel) =>
        {
            var version = await MigrateAsync(admin, await admin.CheckAsync(), cancel);
            call.Say(new { Version = version }, $"The schema has version {version}.");
        });

    /// <summary>Returns the new version.</summary>
    private async Task<long> MigrateAsync(DatabaseAdmin admin, long version, CancellationToken cancel)
    {
        if (version == 1)
            await admin.AddLeasesAsync();
        while (await admin.TryAddKeysAsync(cancel) is { } reason)
        {
            await console.Error.WriteLineAsync($"Retrying the migration, because {reason}.", CancellationToken.None);
            await Task.Delay(retryEvery, cancel);
        }

        return Math.Max(version, PostgreSqlSchema.Version);
    }

    private static async Task<PausedWork> CountWorkAsync(DatabaseAdmin admin, string space, CancellationToken cancel)
    {
        var work = new PendingWork(space, DateTimeOffset.UtcNow);
        await admin.ReadWorkAsync(
            space, entry => work.Add(entry.Key.Name, entry.Value.GetValueOrDefault().Span, entry.ExpiresMs), cancel);
        return work.ToView();
    }

    private static async Task<LeaseRow> ReadUsedAsync(LeaseTable table, string space, CancellationToken cancel)
    {
        var used = await table.ListAsync(cancel);
        if (used.Contains(space))
            return await table.ReadAsync(space, cancel);
        var others = string.Join(", ", used.DefaultIfEmpty("none"));
        throw new CommandException(
            ExitCode.NotFound, $"no cluster has used namespace {space} in this schema; it has: {others}");
    }

    private Command Verb(string name, string description, IEnumerable<Symbol> symbols, Run run)
    {
        var connection = TypedOption.Text(
            "--connection", "TEXT", $"The application's connection string or URL. Default: {Variable}.");
        var schema = TypedOption.Text("--schema", "divvy", "NAME", "The schema, as in Divvy:Store:Schema.");
        var format = OutputOption.Create();
        var command = CommandSymbols.Create(name, description, [.. symbols, connection, schema, format]);
        command.SetAction(async (parsed, cancel) =>
        {
            using var database = Connect(parsed.GetValue(connection) ?? console.Variable(Variable));
            try
            {
                var admin = new DatabaseAdmin(database, new(parsed.GetValue(schema) ?? ""));
                await run(admin, new(console, parsed, parsed.GetValue(format)), cancel);
                return (int)ExitCode.Ok;
            }
            catch (InvalidOperationException failure) when (failure.InnerException is ArgumentException invalid)
            {
                throw new CommandException(ExitCode.Usage, invalid.Message, invalid);
            }
            catch (ShardStoreException failure)
            {
                var code = failure.Failure == ShardStoreFailure.Unavailable ? ExitCode.Unreachable : ExitCode.Failed;
                throw new CommandException(code, $"{failure.Message} {failure.InnerException?.Message}", failure);
            }
        });
        return command;
    }

    private static Database Connect(string? text)
    {
        if (text?.Trim() is not { } connection || !(connection.Contains('=') || connection.Contains("://")))
            throw new CommandException(ExitCode.Usage, $"set {Variable} or --connection to a connection string or URL");
        try
        {
            return PostgreSqlEngineFactory.Connect(connection);
        }
        catch (InvalidOperationException invalid)
        {
            throw new CommandException(ExitCode.Usage, invalid.Message, invalid);
        }
    }

    private sealed record Use(
        string Namespace,
        string State,
        string Name,
        string Cluster,
        long Epoch,
        DateTimeOffset? Heartbeat,
        string AllowedName);
}
