using Divvy.TestKit;
using Divvy.TestKit.Databases;

namespace Divvy.PostgreSql.Tests;

/// <summary>A schema as a release has left it, with the value 7 under the key "a" and 1 under "b".</summary>
internal sealed class TestSchema(Postgres postgres)
{
    public string Name { get; } = Owners.NewSchema();

    /// <summary>What version 0.3.0 does to a new schema, and tries at every start if there are primary keys.</summary>
    public string DropKeys => $"""
        ALTER TABLE {Name}.fences REPLICA IDENTITY FULL, DROP CONSTRAINT fences_pkey;
        ALTER TABLE {Name}.entries REPLICA IDENTITY FULL, DROP CONSTRAINT entries_pkey;
        CREATE INDEX fences_range ON {Name}.fences (namespace, first_hash) WITH (deduplicate_items = off);
        CREATE INDEX entries_key ON {Name}.entries (namespace, hash, key, name) WITH (deduplicate_items = off);
        """;

    public Task CreateAsync(int version) => postgres.AskAsync($"""
        CREATE SCHEMA {Name};
        {string.Join(";\n", Enumerable.Range(1, version).SelectMany(next => PostgreSqlSchema.Migration(next, Name)))};
        {(version == 2 ? DropKeys : "")}
        SELECT {Name}.claim_range('game', NULL, {long.MinValue}, {long.MaxValue}, 1, 1);
        INSERT INTO {Name}.entries VALUES
            ('game', {RowCodec.HashOf("a")}, 'a', '', '7', NULL, 0), ('game', {RowCodec.HashOf("b")}, 'b', '', '1', NULL, 0);
        """);

    /// <summary>Runs SQL that is written for the schema <c>divvy</c>.</summary>
    public Task<string> AskAsync(string sql) => postgres.AskAsync(sql.Replace("divvy.", $"{Name}."));

    public Task DropAsync() => postgres.AskAsync($"DROP SCHEMA IF EXISTS {Name} CASCADE");

    public Task<string> DumpAsync(params string[] options) =>
        ChildProcess.RunAsync(InstalledFactAttribute.Find("pg_dump")!, ["--schema", Name, .. options], postgres.ClientVariables());

    /// <summary>Continues after errors, as psql does by default.</summary>
    public async Task LoadAsync(string dump)
    {
        using var folder = new TempDirectory();
        await File.WriteAllTextAsync(folder.File("dump.sql"), dump);
        await ChildProcess.RunAsync(InstalledFactAttribute.Find("psql")!, ["-Xq", "-f", folder.File("dump.sql")], postgres.ClientVariables());
    }

    public async Task ShouldBeCurrentAsync() => (await AskAsync("""
        SELECT max(version) FROM divvy.migrations;
        SELECT i.relname, indisprimary, t.relreplident FROM pg_index JOIN pg_class i ON i.oid = indexrelid JOIN pg_class t ON t.oid = indrelid
        WHERE indrelid IN ('divvy.entries'::regclass, 'divvy.fences'::regclass) ORDER BY 1
        """)).Split('\n').ShouldBe(["3", "entries_due|f|d", "entries_primary|t|d", "entries_work|f|d", "fences_primary|t|d"]);
}
