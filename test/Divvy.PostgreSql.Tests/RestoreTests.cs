using Divvy.Client.Storage;
using Divvy.TestKit;
using Divvy.TestKit.Databases;

namespace Divvy.PostgreSql.Tests;

/// <summary>A copy of a schema is used whole or not at all (D8 in docs/design/database.md).</summary>
[Trait("Category", "Slow")]
public sealed class RestoreTests(Postgres postgres) : IClassFixture<Postgres>
{
    private const string LoadedOver = "loaded over the existing data";

    private readonly TestSchema schema = new(postgres);

    [InstalledFact("initdb")]
    public async Task Dump_LoadedOverItsOwnSchema_IsRejectedUntilTheRepair()
    {
        foreach (var (dumped, current) in new[] { (2, 2), (1, 3), (2, 3), (3, 3) })
        {
            foreach (var option in new[] { "--no-comments", "--inserts", "--data-only" })
            {
                await schema.DropAsync();
                await schema.CreateAsync(dumped);
                var dump = await schema.DumpAsync(option);
                if (current > dumped)
                    await postgres.AskAsync(PostgreSqlSchema.GetMigrationScript(dumped, schema.Name));
                await schema.AskAsync("DELETE FROM divvy.entries WHERE key = 'b'");

                await schema.LoadAsync(dump);

                await ShouldBeRejectedAsync(LoadedOver);
                await schema.AskAsync("UPDATE divvy.entries SET json_text = '20' WHERE ctid = (SELECT max(ctid) FROM divvy.entries WHERE key = 'a')");
                await schema.AskAsync(Recipe.Under("A rejected database").Single());
                (await AddAsync(generation: 2)).ShouldBe(21, $"{dumped} over {current}, {option}");
                (await AddAsync(generation: 3)).ShouldBe(22);
            }
        }
    }

    [InstalledFact("initdb")]
    public async Task Dump_LoadedIntoASchemaThatTheApplicationHasCreated_IsRejectedUntilTheRepair()
    {
        await schema.CreateAsync(2);
        var dump = await schema.DumpAsync();
        await schema.DropAsync();
        await schema.CreateAsync(2);
        await schema.AskAsync("TRUNCATE divvy.entries, divvy.fences, divvy.namespaces");

        await schema.LoadAsync(dump);

        await ShouldBeRejectedAsync("the rows of two databases");
        await schema.AskAsync(Recipe.Under("A rejected database").Single());
        (await AddAsync(generation: 2)).ShouldBe(8);
    }

    [InstalledFact("initdb")]
    public async Task Dump_CutShort_IsRejected_AndWholeIsServed()
    {
        foreach (var version in new[] { 1, 2, 3 })
        {
            await schema.DropAsync();
            await schema.CreateAsync(version);
            var dump = await schema.DumpAsync();
            string[] cuts = ["-- Name: fences; Type: TABLE", $"game\t{RowCodec.HashOf("b")}", "-- Data for Name: namespaces", "CREATE INDEX entries_due"];
            foreach (var cut in cuts)
            {
                await schema.DropAsync();
                await schema.LoadAsync(dump[..dump.IndexOf(cut, StringComparison.Ordinal)]);
                await ShouldBeRejectedAsync("incomplete");
            }

            await schema.DropAsync();
            await schema.LoadAsync(dump);
            (await AddAsync(generation: 2)).ShouldBe(8);
        }
    }

    [InstalledFact("initdb")]
    public async Task Dump_WhoseValuesFailToLoad_IsRejected()
    {
        await schema.CreateAsync(3);
        var dump = await schema.DumpAsync();
        await schema.DropAsync();

        await schema.LoadAsync(dump.Replace($"{RowCodec.HashOf("b")}", "damaged"));

        await ShouldBeRejectedAsync("lacks the rows of the table 'entries'");
    }

    [InstalledFact("initdb")]
    public async Task Dump_OfSchema2RestoredWithClean_ReplacesSchema3()
    {
        await schema.CreateAsync(2);
        var dump = await schema.DumpAsync("--clean");
        (await AddAsync(generation: 2)).ShouldBe(8);

        await schema.LoadAsync(dump);

        (await AddAsync(generation: 3)).ShouldBe(8);
        await schema.ShouldBeCurrentAsync();
    }

    [InstalledFact("initdb")]
    public async Task LogicalReplication_UnderLoadAndThenTheSwitch_HasEqualValues()
    {
        await using var former = new Postgres { Settings = ["fsync=off", "wal_level=logical"] };
        await former.InitializeAsync();
        await using var owners = new Owners();
        await using var load = new WriteLoad(await owners.OwnAsync(owners.Connect(former.Connection, "divvy"), 1));
        await load.UntilMoreAsync();
        var variables = postgres.ClientVariables();
        variables["OLD"] = $"postgres://postgres@127.0.0.1:{former.Port}/postgres";
        variables["NEW"] = $"postgres://postgres@127.0.0.1:{postgres.Port}/postgres";

        await ChildProcess.RunAsync("bash", ["-ec", Recipe.Under("Moving to another server", "docs/guides/postgresql.md").Single()], variables);
        await UntilAsync(postgres, "SELECT bool_and(srsubstate = 'r') FROM pg_subscription_rel");
        await load.UntilMoreAsync();
        var expected = await load.StopAsync();
        var end = await former.AskAsync("SELECT pg_current_wal_lsn()");
        await UntilAsync(former, $"SELECT confirmed_flush_lsn >= '{end}' FROM pg_replication_slots");
        await postgres.AskAsync("DROP SUBSCRIPTION divvy_move");

        (await postgres.AskAsync(WriteLoad.Query)).ShouldBe(expected);
        const string All = "TABLE divvy.entries ORDER BY 1, 2; TABLE divvy.fences; TABLE divvy.identity";
        (await postgres.AskAsync(All)).ShouldBe(await former.AskAsync(All));
        var moved = await owners.OwnAsync(owners.Connect(postgres.Connection, "divvy"), 2);
        foreach (var row in expected.Split('\n').Select(line => line.Split('|')))
            $"{await moved.UpdateAsync<int>(row[0], value => value + 1) - 1}".ShouldBe(row[1]);
        // Migration services copy updates and deletions only for tables with a primary key.
        (await former.AskAsync("""
            SELECT relname FROM pg_class WHERE relnamespace = 'divvy'::regnamespace AND relkind = 'r'
                AND oid NOT IN (SELECT conrelid FROM pg_constraint WHERE contype = 'p')
            """)).ShouldBeEmpty();
    }

    private static Task UntilAsync(Postgres server, string query) => Eventually.Until(async () => await server.AskAsync(query) == "t", query);

    private async Task ShouldBeRejectedAsync(string cause)
    {
        await using var owners = new Owners();
        await Owners.FailsAsync(owners.Connect(postgres.Connection, schema.Name).StartAsync(default).AsTask(), ShardStoreFailure.Refused, cause);
        using var database = PostgreSqlEngineFactory.Connect(postgres.Connection);
        await Owners.FailsAsync(new DatabaseAdmin(database, new(schema.Name)).CheckAsync(), ShardStoreFailure.Refused, cause);
    }

    private async Task<int> AddAsync(long generation)
    {
        await using var owners = new Owners();
        var store = await owners.OwnAsync(owners.Connect(postgres.Connection, schema.Name), generation);
        return await store.UpdateAsync<int>("a", count => count + 1);
    }
}
