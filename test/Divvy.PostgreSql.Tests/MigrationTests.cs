using System.Text.RegularExpressions;
using Divvy.Client.Storage;
using Divvy.TestKit;
using Divvy.TestKit.Databases;
using Npgsql;

namespace Divvy.PostgreSql.Tests;

[Trait("Category", "Slow")]
public sealed partial class MigrationTests(Postgres postgres) : IClassFixture<Postgres>, IAsyncLifetime
{
    private readonly Owners owners = new();
    private readonly TestSchema schema = new(postgres);

    private int Warnings => owners.EngineLog.Problems.Count(problem => problem.Contains("still has version 2"));

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await owners.DisposeAsync();

    [InstalledFact("initdb")]
    public async Task Migration_ByAnAdministrator_KeepsTheValuesAndIsAllThatARoleNeeds()
    {
        await schema.CreateAsync(1);
        var connection = await CreateRoleAsync();
        await Owners.FailsAsync(StartAsync(connection), ShardStoreFailure.Refused, "--from 1");

        await postgres.AskAsync(PostgreSqlSchema.GetMigrationScript(1, schema.Name, schema.Name));

        var engine = owners.Connect(connection, schema.Name);
        var store = await owners.OwnAsync(engine, 2);
        (await store.UpdateAsync<int>("a", count => count + 1)).ShouldBe(8);
        (await engine.Leases.RegisterAsync("game", "Shop", "a:1", default)).Addresses.ShouldBe(["a:1"]);
        Warnings.ShouldBe(0);
        await schema.ShouldBeCurrentAsync();
    }

    [InstalledFact("initdb")]
    public async Task Start_OnARenamedSchema_IsRejected()
    {
        var former = $"former_{schema.Name}";
        await postgres.AskAsync(PostgreSqlSchema.GetScript(former));
        await postgres.AskAsync($"ALTER SCHEMA {former} RENAME TO {schema.Name}");

        await Owners.FailsAsync(StartAsync(postgres.Connection), ShardStoreFailure.Refused, "has been renamed");
    }

    [InstalledFact("initdb")]
    public async Task Start_OfSeveralInstances_AddsKeysThatAnEarlierReleaseCannotDrop()
    {
        foreach (var version in new[] { 1, 2 })
        {
            await schema.DropAsync();
            await schema.CreateAsync(version);
            await using var instances = new Owners();

            await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => instances.Connect(postgres.Connection, schema.Name).StartAsync(default).AsTask()));

            await Eventually.HoldsAsync(schema.ShouldBeCurrentAsync);
            await Should.ThrowAsync<InvalidOperationException>(postgres.AskAsync(schema.DropKeys));
            (await schema.AskAsync("SELECT max(readable_by) FROM divvy.migrations")).ShouldBe("1");
            (await schema.AskAsync("SELECT key, value FROM divvy.state ORDER BY 1")).ShouldBe("a|7\nb|1");
            var store = await instances.OwnAsync(instances.Connect(postgres.Connection, schema.Name), 2);
            (await store.UpdateAsync<int>("a", count => count + 1)).ShouldBe(8);
        }
    }

    [InstalledFact("initdb")]
    public async Task Start_DuringABackup_ServesAndMigratesAfterIt()
    {
        await schema.CreateAsync(2);
        await using (var source = NpgsqlDataSource.Create(postgres.Connection))
        {
            await using var backup = await source.OpenConnectionAsync();
            await using var begun = new NpgsqlCommand($"BEGIN; LOCK TABLE {schema.Name}.entries IN ACCESS SHARE MODE", backup);
            await begun.ExecuteNonQueryAsync();
            var store = await OwnAsync(postgres.Connection);
            (await store.UpdateAsync<int>("a", count => count + 1)).ShouldBe(8);
            owners.EngineLog.Text.ShouldContain("such as a backup");
        }

        await Eventually.HoldsAsync(schema.ShouldBeCurrentAsync);
    }

    [InstalledFact("initdb")]
    public async Task Start_WithALargeTableAfterAnInterruptedBuild_MigratesWhileAnotherInstanceWrites()
    {
        await schema.CreateAsync(2);
        await FillAsync(5000);
        await Should.ThrowAsync<InvalidOperationException>(schema.AskAsync("CREATE UNIQUE INDEX CONCURRENTLY entries_primary ON divvy.entries (namespace)"));
        var script = postgres.AskAsync(PostgreSqlSchema.GetMigrationScript(2, schema.Name));
        (await Should.ThrowAsync<InvalidOperationException>(script)).Message.ShouldContain("ERROR:  writes would wait");
        await using var load = new WriteLoad(await OwnAsync(await CreateRoleAsync()));
        Warnings.ShouldBe(1);
        await load.UntilMoreAsync();

        await Task.WhenAll(StartAsync(postgres.Connection), StartAsync(postgres.Connection));

        await Eventually.HoldsAsync(schema.ShouldBeCurrentAsync);
        await load.UntilMoreAsync();
        var expected = await load.StopAsync();
        (await schema.AskAsync(WriteLoad.Query)).ShouldBe(expected);
    }

    [InstalledFact("initdb")]
    public async Task Start_WithAPublishedTable_LeavesTheMigrationToAnAdministrator()
    {
        await schema.CreateAsync(2);
        await schema.AskAsync($"CREATE PUBLICATION {schema.Name} FOR TABLE divvy.entries");
        var store = await OwnAsync(postgres.Connection);
        Warnings.ShouldBe(1);

        using var database = PostgreSqlEngineFactory.Connect(postgres.Connection);
        (await new DatabaseAdmin(database, new(schema.Name)).TryAddKeysAsync(default)).ShouldBeNull();

        await schema.ShouldBeCurrentAsync();
        (await store.UpdateAsync<int>("a", count => count + 1)).ShouldBe(8);
    }

    [InstalledFact("initdb")]
    public async Task Migration_ThatOutlastsTheStatementTimeout_Completes_AndRestoresTheTimeout()
    {
        await schema.CreateAsync(2);
        await FillAsync(5000);
        await using var source = NpgsqlDataSource.Create($"{postgres.Connection};Options=-c statement_timeout=3s");
        await using var migrating = await source.OpenConnectionAsync();
        await using var writer = await source.OpenConnectionAsync();
        await writer.RunTransactionAsync(["BEGIN", $"LOCK TABLE {schema.Name}.entries IN ROW EXCLUSIVE MODE"]);

        var migration = new KeyMigration(new(schema.Name), migrating) { MayTakeLong = true }.TryAsync(default);
        var isLate = $"SELECT now() - query_start > interval '4 s' FROM pg_stat_activity WHERE pid = {migrating.ProcessID}";
        await Eventually.Until(async () => await postgres.AskAsync(isLate) == "t", "the end of the timeout");
        await writer.RunTransactionAsync(["COMMIT"]);

        (await migration).ShouldBeNull();
        await schema.ShouldBeCurrentAsync();
        (await migrating.QueryAsync("SHOW statement_timeout", row => row.GetString(0))).ShouldBe(["3s"]);
    }

    [InstalledFact("initdb")]
    public async Task Start_WithALargeTableOfSchema1_LacksOnlyTheIndexOfTheGuide()
    {
        await schema.CreateAsync(1);
        await FillAsync(17000);
        await StartAsync(postgres.Connection);

        var guide = await File.ReadAllTextAsync(Path.Combine(Checkout.Root, "docs/operate/upgrades.md"));
        await schema.AskAsync(Statement().Match(guide).Value);

        await Eventually.HoldsAsync(schema.ShouldBeCurrentAsync);
    }

    [GeneratedRegex("^CREATE INDEX .*;", RegexOptions.Multiline)]
    private static partial Regex Statement();

    private Task<string> FillAsync(int rows) =>
        schema.AskAsync($"INSERT INTO divvy.entries SELECT 'other', i, 'k', '', repeat('1', 1900), NULL, 0 FROM generate_series(1, {rows}) AS i");

    /// <summary>Returns the connection of a role that can use the tables, but not change them.</summary>
    private async Task<string> CreateRoleAsync()
    {
        var name = schema.Name;
        await postgres.AskAsync($"""
            CREATE ROLE {name} LOGIN PASSWORD 'secret'; GRANT USAGE ON SCHEMA {name} TO {name};
            GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA {name} TO {name};
            """);
        return Postgres.ConnectionTo($"127.0.0.1:{postgres.Port}", name) + ";Password=secret";
    }

    private Task<ShardStore> OwnAsync(string connection) => owners.OwnAsync(owners.Connect(connection, schema.Name), 2);

    private Task StartAsync(string connection) => owners.Connect(connection, schema.Name).StartAsync(default).AsTask();
}
