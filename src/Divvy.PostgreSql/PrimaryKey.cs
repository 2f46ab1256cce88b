namespace Divvy.PostgreSql;

/// <summary>The SQL for the primary key of a table that can lack one in schema 2.</summary>
/// <param name="Table">The table.</param>
/// <param name="Columns">The columns of the key.</param>
/// <param name="PlainIndex">The index that schema 2 has instead.</param>
internal sealed record PrimaryKey(string Table, string Columns, string PlainIndex)
{
    /// <summary>Up to this size, an index is built while writes wait, which takes a fraction of a second.</summary>
    public const long MaxLockedBytes = 8 << 20;

    /// <summary>Requests queue behind a statement that waits for an exclusive lock. The limit is below PostgreSQL's
    /// <c>deadlock_timeout</c>, so that a deadlock ends the migration and not a request.</summary>
    public const string LimitLockWait = "SET LOCAL lock_timeout = '300ms'";

    /// <summary>In the order in which a commit locks the tables.</summary>
    public static readonly PrimaryKey[] All =
    [
        new("fences", "namespace, first_hash", "fences_range"),
        new("entries", "namespace, hash, key, name", "entries_key"),
    ];

    /// <summary>Not the default name, because version 0.3.0 drops a key with that name whenever it starts.</summary>
    public string Name => $"{Table}_primary";

    public string BuildConcurrently(string schema) =>
        $"CREATE UNIQUE INDEX CONCURRENTLY {Name} ON {schema}.{Table} ({Columns})";

    /// <summary>An idempotent statement that gives the table its key. A large table must have the index already.
    /// </summary>
    public string Add(string schema) => $"""
        DO $$
        DECLARE
            v_table regclass := pg_typeof(NULL::{schema}.{Table})::text::regclass;
        BEGIN
            IF EXISTS (SELECT FROM pg_catalog.pg_constraint WHERE conrelid = v_table AND conname = '{Name}') THEN
                RETURN;
            END IF;
            IF EXISTS (SELECT FROM pg_catalog.pg_constraint WHERE conrelid = v_table AND conname = '{Table}_pkey') THEN
                ALTER INDEX {schema}.{Table}_pkey RENAME TO {Name};
                RETURN;
            END IF;
            IF NOT EXISTS (SELECT FROM pg_catalog.pg_index JOIN pg_catalog.pg_class ON oid = indexrelid
                WHERE indrelid = v_table AND relname = '{Name}' AND indisvalid) THEN
                IF pg_relation_size(v_table) > {MaxLockedBytes} THEN
                    RAISE 'writes would wait too long for the index of "{Table}": run "divvy database migrate"';
                END IF;
                DROP INDEX IF EXISTS {schema}.{Name};
                CREATE UNIQUE INDEX {Name} ON {schema}.{Table} ({Columns});
            END IF;
            ALTER TABLE {schema}.{Table} ADD PRIMARY KEY USING INDEX {Name}, REPLICA IDENTITY DEFAULT;
            DROP INDEX IF EXISTS {schema}.{PlainIndex};
        END
        $$
        """;
}
