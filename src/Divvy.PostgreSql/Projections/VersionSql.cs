namespace Divvy.PostgreSql.Projections;

/// <summary>The SQL for the table that has the version of each projected entity. In all of it, $1 is the projection.
/// </summary>
/// <remarks>A deleted entity leaves its version and the digest of its key. The projection's owner is one more row,
/// under a name that no projection can have, so a table of version 0.3.0 needs no migration.</remarks>
internal static class VersionSql
{
    /// <summary>Creates the table only if it is missing, so it needs no such privilege otherwise. Without the lock, one
    /// of two instances that start together would fail. Supabase grants new tables to the roles of its public API.
    /// </summary>
    public const string Prepare = $"""
        DO $$ DECLARE visitor name; BEGIN
            PERFORM pg_advisory_xact_lock(hashtext('{Versions}'));
            IF to_regclass('{Versions}') IS NULL THEN
                CREATE TABLE IF NOT EXISTS {Versions} (
                    projection text, hash bigint, digest bytea, version bigint NOT NULL, key text,
                    PRIMARY KEY (projection, hash, digest)) WITH (fillfactor = 80);
            END IF;
            FOR visitor IN
                SELECT DISTINCT r.rolname FROM pg_class AS c, aclexplode(c.relacl) AS a, pg_roles AS r
                WHERE c.oid = to_regclass('{Versions}') AND r.oid = a.grantee AND r.oid <> c.relowner
                    AND r.rolname IN ('anon', 'authenticated') AND pg_has_role(c.relowner, 'USAGE')
            LOOP
                EXECUTE format('REVOKE ALL ON {Versions} FROM %I', visitor);
            END LOOP;
        END $$
        """;

    public const string ListKeys =
        $"SELECT key FROM {Versions} WHERE projection = $1 AND hash BETWEEN $2 AND $3 AND key IS NOT NULL";

    public const string FindKeys =
        $"SELECT key FROM {Versions} WHERE projection = $1 AND hash = ANY ($2) AND key IS NOT NULL";

    public const string ReadOwner = $"""
        SELECT max(key), coalesce(max(version), (SELECT max(version) FROM {Versions} WHERE projection = $1), 0)
        FROM {Versions} WHERE projection = {OwnerName}
        """;

    public const string WriteOwner = $"""
        INSERT INTO {Versions} AS v VALUES ({OwnerName}, 0, '', $4, $3)
        ON CONFLICT (projection, hash, digest) DO UPDATE SET version = greatest(v.version, $4), key = $3
        WHERE v.key = $2 RETURNING true
        """;

    /// <summary>All writers lock the versions in the same order.</summary>
    public const string Raise = $"""
        INSERT INTO {Versions} AS v
        SELECT $1, c.hash, {Digest}, c.version, CASE WHEN NOT c.is_deleted THEN c.key END FROM {Changes} ORDER BY 2, 3
        ON CONFLICT (projection, hash, digest) DO UPDATE SET version = excluded.version, key = excluded.key
        WHERE v.version < excluded.version
        """;

    /// <summary>The changes of a batch, as the table <c>c</c>, numbered from 1.</summary>
    public const string Changes = "unnest($2, $3, $4, $5) WITH ORDINALITY AS c (key, hash, version, is_deleted, n)";

    /// <summary>Whether the change <c>c</c> still has the highest version.</summary>
    public const string IsCurrent = $"c.version = (SELECT version {OfChange})";

    /// <summary>Whether the entity of the change <c>c</c> has written a row.</summary>
    public const string HasRow = $"(SELECT key {OfChange}) IS NOT NULL";

    private const string Versions = "divvy_projection_versions";
    private const string OwnerName = "$1 || '#owner'";
    private const string Digest = "sha256(convert_to(c.key, 'UTF8'))";
    private const string OfChange = $"FROM {Versions} WHERE projection = $1 AND hash = c.hash AND digest = {Digest}";
}
