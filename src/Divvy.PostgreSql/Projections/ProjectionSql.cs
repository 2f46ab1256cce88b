namespace Divvy.PostgreSql.Projections;

/// <summary>The SQL that writes a projection into one table. Immutable.</summary>
/// <remarks>A write is two statements in one round trip and one transaction. The first raises the versions, and waits
/// for other writers of the same entities. The second has a new snapshot, so it sees their rows, and writes those
/// whose version is still the highest. A deleted entity leaves its version and the digest of its key.</remarks>
internal sealed class ProjectionSql
{
    public const string VersionsExist = $"SELECT to_regclass('{Versions}') IS NOT NULL";

    /// <summary>Without the lock, one of two instances that start together would fail.</summary>
    public const string CreateVersions = $"""
        DO $$ BEGIN
            PERFORM pg_advisory_xact_lock(hashtext('{Versions}'));
            CREATE TABLE IF NOT EXISTS {Versions} (
                projection text, hash bigint, digest bytea, version bigint NOT NULL, key text,
                PRIMARY KEY (projection, hash, digest)) WITH (fillfactor = 80);
        END $$
        """;

    /// <summary>The table's full name, and the name of each column as it is stored and as it is quoted.</summary>
    public const string Columns = """
        SELECT format('%I.%I', n.nspname, c.relname), a.attname::text, quote_ident(a.attname)
        FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = c.relnamespace
        JOIN pg_attribute AS a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped
        WHERE c.oid = $1::regclass
        """;

    public const string ListKeys =
        $"SELECT key FROM {Versions} WHERE projection = $1 AND hash BETWEEN $2 AND $3 AND key IS NOT NULL";

    /// <summary>All writers lock the versions in the same order.</summary>
    public const string RaiseVersions = $"""
        INSERT INTO {Versions} AS v
        SELECT $1, c.hash, {Digest}, c.version, CASE WHEN NOT c.is_deleted THEN c.key END
        FROM unnest($2, $3, $4, $5) AS c (key, hash, version, is_deleted) ORDER BY 2, 3
        ON CONFLICT (projection, hash, digest) DO UPDATE SET version = excluded.version, key = excluded.key
        WHERE v.version < excluded.version
        """;

    private const string Versions = "divvy_projection_versions";
    private const string Digest = "sha256(convert_to(c.key, 'UTF8'))";

    /// <param name="table">The table's full name, quoted.</param>
    /// <param name="columns">The names of its columns, with their quoted forms.</param>
    /// <param name="keyColumn">The column of the key.</param>
    /// <param name="properties">The properties of a row.</param>
    /// <exception cref="InvalidOperationException">A column is missing.</exception>
    public ProjectionSql(string table, Dictionary<string, string> columns, string keyColumn, List<string> properties)
    {
        var key = Find(keyColumn);
        // A row may repeat the key, which is taken from the entity.
        var mapped = properties.Select(property => (Property: property, Column: Find(property)))
            .Where(one => one.Column != key).ToList();
        Renames = [.. mapped.Select(one => (one.Property, one.Column))];
        KeyColumn = key;
        List<string> names = [columns[key], .. mapped.Select(one => columns[one.Column])];
        var updates = string.Join(", ", names.Skip(1).Select(name => $"{name} = excluded.{name}"));
        WriteRows = $"""
            WITH current AS (
                SELECT c.is_deleted, r AS fields
                FROM unnest($2, $3, $4, $5, $6) AS c (key, hash, version, is_deleted, json),
                    LATERAL jsonb_populate_record(NULL::{table}, c.json::jsonb) AS r
                WHERE c.version = (
                    SELECT version FROM {Versions} WHERE projection = $1 AND hash = c.hash AND digest = {Digest})),
            deleted AS (
                DELETE FROM {table} WHERE {names[0]} = ANY (ARRAY(
                    SELECT (fields).{names[0]} FROM current WHERE is_deleted)))
            INSERT INTO {table} ({string.Join(", ", names)})
            SELECT {string.Join(", ", names.Select(name => $"(fields).{name}"))} FROM current WHERE NOT is_deleted
            ON CONFLICT ({names[0]}) DO {(updates is "" ? "NOTHING" : $"UPDATE SET {updates}")}
            """;

        string Find(string name) => columns.ContainsKey(name)
            ? name
            : columns.Keys.FirstOrDefault(column => Plain(column) == Plain(name))
                ?? throw new InvalidOperationException(
                    $"The table {table} has no column for {name}. It has {string.Join(", ", columns.Keys)}.");
    }

    public string KeyColumn { get; }

    /// <summary>The column of each property.</summary>
    public IReadOnlyList<(string Property, string Column)> Renames { get; }

    public string WriteRows { get; }

    private static string Plain(string name) => name.Replace("_", "", StringComparison.Ordinal).ToUpperInvariant();
}
