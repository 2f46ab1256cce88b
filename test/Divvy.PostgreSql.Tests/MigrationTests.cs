using System.Text.RegularExpressions;
using Divvy.Client.Storage;
using Divvy.Core.Keys;
using Divvy.TestKit;
using Divvy.TestKit.Databases;
using Npgsql;

namespace Divvy.PostgreSql.Tests;

/// <summary>A schema of version 1 that has the value 7 under the key "a".</summary>
public sealed partial class MigrationTests(Postgres postgres) : IClassFixture<Postgres>, IAsyncLifetime
{
    private const string PlainIndexes = "entries_due,entries_key,entries_work,fences_range";

    private readonly Owners owners = new();
    private readonly string schema = Owners.NewSchema();

    private int Warnings => owners.EngineLog.Problems.Count(problem => problem.Contains("still has the primary keys"));

    public Task InitializeAsync()
    {
        var script = PostgreSqlSchema.GetScript(schema);
        var first = script[..script.IndexOf($"INSERT INTO \"{schema}\".migrations VALUES (2,", StringComparison.Ordinal)];
        return postgres.AskAsync($"""
            {first} INSERT INTO {schema}.entries VALUES ('game', {RowCodec.Signed(KeyHash.Of("a"))}, 'a', '', '7', NULL, 0);
            INSERT INTO {schema}.namespaces VALUES ('game', 1); COMMIT;
            """);
    }

    public async Task DisposeAsync() => await owners.DisposeAsync();

    [InstalledFact("initdb")]
    public async Task Migration_ByAnAdministrator_KeepsTheValuesAndIsAllThatARoleNeeds()
    {
        await postgres.AskAsync($"""
            CREATE ROLE {schema} LOGIN PASSWORD 'secret'; GRANT USAGE ON SCHEMA {schema} TO {schema};
            GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA {schema} TO {schema};
            """);
        var connection = Postgres.ConnectionTo($"127.0.0.1:{postgres.Port}", schema) + ";Password=secret";
        await Owners.FailsAsync(StartAsync(connection), ShardStoreFailure.Refused, "--from 1");

        await postgres.AskAsync(PostgreSqlSchema.GetMigrationScript(1, schema, schema));

        var engine = owners.Connect(connection, schema);
        var store = await owners.OwnAsync(engine, 1);
        (await store.UpdateAsync<int>("a", count => count + 1)).ShouldBe(8);
        (await engine.Leases.RegisterAsync("game", "Shop", "a:1", default)).Addresses.ShouldBe(["a:1"]);
        Warnings.ShouldBe(1);
    }

    [InstalledFact("initdb")]
    public async Task Start_WithSmallTables_ReplacesThePrimaryKeys()
    {
        var store = await owners.OwnAsync(owners.Connect(postgres.Connection, schema), 1);

        (await IndexesAsync()).ShouldBe(PlainIndexes);
        (await store.UpdateAsync<int>("a", count => count + 1)).ShouldBe(8);
        Warnings.ShouldBe(0);
    }

    [InstalledFact("initdb")]
    public async Task Start_DuringABackup_WarnsAndLeavesThePrimaryKeysToTheNextStart()
    {
        await using (var source = NpgsqlDataSource.Create(postgres.Connection))
        {
            await using var backup = await source.OpenConnectionAsync();
            await using var begun = new NpgsqlCommand($"BEGIN; LOCK TABLE {schema}.entries IN ACCESS SHARE MODE", backup);
            await begun.ExecuteNonQueryAsync();
            var store = await owners.OwnAsync(owners.Connect(postgres.Connection, schema), 1);
            (await store.UpdateAsync<int>("a", count => count + 1)).ShouldBe(8);
            Warnings.ShouldBe(1);
        }

        await StartAsync(postgres.Connection);

        (await IndexesAsync()).ShouldBe(PlainIndexes);
    }

    [InstalledFact("initdb")]
    public Task Start_WithAPublishedTable_WarnsUntilTheStatementsOfTheGuideHaveRun() =>
        FollowTheGuideAsync($"CREATE PUBLICATION {schema} FOR TABLE {schema}.entries");

    [InstalledFact("initdb")]
    public Task Start_WithALargeTable_WarnsUntilTheStatementsOfTheGuideHaveRun() => FollowTheGuideAsync(
        $"INSERT INTO {schema}.entries SELECT 'other', i, 'k', '', repeat('1', 1900), NULL, 0 FROM generate_series(1, 17000) AS i");

    [GeneratedRegex("^(CREATE INDEX|ALTER TABLE) .*;", RegexOptions.Multiline)]
    private static partial Regex Statement();

    private async Task FollowTheGuideAsync(string preparation)
    {
        await postgres.AskAsync(preparation);
        var store = await owners.OwnAsync(owners.Connect(postgres.Connection, schema), 1);
        Warnings.ShouldBe(1);

        var guide = await File.ReadAllTextAsync(Path.Combine(Checkout.Root, "docs/guides/postgresql.md"));
        foreach (var statement in Statement().Matches(guide).Select(match => match.Value))
        {
            await postgres.AskAsync(statement.Replace("divvy.", $"{schema}."));
            await store.UpdateAsync<int>("a", count => count + 1);
        }

        await StartAsync(postgres.Connection);
        (await IndexesAsync()).ShouldBe(PlainIndexes);
        (await postgres.AskAsync($"SELECT value FROM {schema}.find('game', 'a')")).ShouldBe("12");
        Warnings.ShouldBe(1);
    }

    private Task StartAsync(string connection) => owners.Connect(connection, schema).StartAsync(default).AsTask();

    private Task<string> IndexesAsync() => postgres.AskAsync(
        $"SELECT string_agg(indexname, ',' ORDER BY indexname) FROM pg_indexes WHERE schemaname = '{schema}' AND tablename IN ('entries', 'fences')");
}
