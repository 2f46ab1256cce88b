using Npgsql;

namespace Divvy.PostgreSql.Projections;

/// <summary>A column of a projected table, as the catalog describes it.</summary>
internal sealed record TableColumn
{
    /// <summary>Lists the columns of the table $1. It follows domains to their base types.</summary>
    public const string Query = """
        WITH RECURSIVE types AS (
            SELECT attnum, atttypid AS oid, attnotnull AS is_required, false AS is_array FROM pg_attribute
            WHERE attrelid = $1::regclass AND attnum > 0 AND NOT attisdropped
            UNION ALL
            SELECT attnum, CASE typtype WHEN 'd' THEN typbasetype ELSE typelem END, is_required OR typnotnull,
                is_array OR typtype <> 'd'
            FROM types JOIN pg_type USING (oid) WHERE typtype = 'd' OR typcategory = 'A')
        SELECT format('%I.%I', n.nspname, c.relname), a.attname::text, quote_ident(a.attname), t.typname::text,
            format_type(t.oid, -1), format_type(a.atttypid, a.atttypmod), is_array, t.typtype = 'c', is_required,
            EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisunique AND (a.attnum = ANY (indkey) OR EXISTS (
                SELECT FROM pg_depend WHERE objid = indexrelid AND refobjid = c.oid AND refobjsubid = a.attnum))),
            EXISTS (SELECT FROM pg_constraint WHERE confrelid = c.oid AND a.attnum = ANY (confkey)),
            t.typname IN ('text', 'varchar')
                AND EXISTS (SELECT FROM pg_collation WHERE oid = a.attcollation AND collisdeterministic),
            coalesce(composites, '{}'), coalesce(timestamps, '{}'), coalesce(byteas, '{}'), coalesce(arrays, '{}'),
            paths
        FROM types JOIN pg_type AS t ON t.oid = types.oid AND t.typtype <> 'd' AND t.typcategory <> 'A'
        JOIN pg_class AS c ON c.oid = $1::regclass JOIN pg_namespace AS n ON n.oid = c.relnamespace
        JOIN pg_attribute AS a ON a.attrelid = c.oid AND a.attnum = types.attnum
        CROSS JOIN LATERAL (
            WITH RECURSIVE fields AS (
                SELECT ''::text COLLATE "C" AS path, t.oid
                UNION ALL
                SELECT concat_ws('/', path, f.attname),
                    coalesce(f.atttypid, CASE p.typtype WHEN 'd' THEN p.typbasetype ELSE p.typelem END)
                FROM fields JOIN pg_type AS p USING (oid)
                LEFT JOIN pg_attribute AS f ON f.attrelid = p.typrelid AND f.attnum > 0 AND NOT f.attisdropped
                WHERE p.typtype IN ('c', 'd') OR p.typcategory = 'A')
            SELECT array_agg(path) FILTER (WHERE p.typtype = 'c') AS composites,
                array_agg(path) FILTER (WHERE p.typname = 'timestamp') AS timestamps,
                array_agg(path) FILTER (WHERE p.typname = 'bytea') AS byteas,
                array_agg(path) FILTER (WHERE p.typcategory = 'A') AS arrays, array_agg(DISTINCT path) AS paths
            FROM fields JOIN pg_type AS p USING (oid)) AS parts
        ORDER BY a.attnum
        """;

    /// <summary>The table's full name, quoted.</summary>
    public required string Table { get; init; }

    public required string Name { get; init; }

    public required string Quoted { get; init; }

    /// <summary>The catalog's name for the type of a value or an element, such as <c>int8</c>.</summary>
    public required string Element { get; init; }

    /// <summary>Its type without a length, because a cast to a length would cut a text short without an error.
    /// </summary>
    public required string Type { get; init; }

    public required string DeclaredType { get; init; }

    public bool IsArray { get; init; }

    public bool IsComposite { get; init; }

    /// <summary>The paths of the composite values in it, such as <c>/address/place</c>. Its own is empty.</summary>
    public string[] Composites { get; init; } = [];

    /// <summary>The paths of its fields that hold times without a zone.</summary>
    public string[] Timestamps { get; init; } = [];

    /// <summary>The paths of its fields that hold bytes.</summary>
    public string[] Byteas { get; init; } = [];

    /// <summary>The paths of its fields that hold arrays.</summary>
    public string[] Arrays { get; init; } = [];

    /// <summary>The paths of all its fields, at any depth.</summary>
    public string[] Paths { get; init; } = [];

    public bool IsRequired { get; init; }

    /// <summary>A unique index uses it.</summary>
    public bool IsUnique { get; init; }

    /// <summary>A foreign key points to it.</summary>
    public bool IsReferenced { get; init; }

    /// <summary>Different strings are different values in it.</summary>
    public bool IsExactText { get; init; }

    /// <summary>An expression for a value that no other row has; null: none is known.</summary>
    public string? Placeholder => Element switch
    {
        _ when !IsRequired && !IsReferenced => "NULL",
        _ when IsArray => null,
        "text" or "varchar" or "bpchar" or "citext" => $"(left(md5(random()::text), 8) || {Quoted})::{DeclaredType}",
        "uuid" => "md5(random()::text)::uuid",
        "int2" or "int4" or "int8" or "numeric" or "float4" or "float8" => $"(SELECT max({Quoted}) + 1 FROM {Table})",
        "date" or "timestamp" or "timestamptz" => $"(SELECT max({Quoted}) + interval '1 day' FROM {Table})",
        "time" or "interval" => $"(random() * interval '1 day')::{Type}",
        _ => null,
    };

    public static TableColumn Read(NpgsqlDataReader row) => new()
    {
        Table = row.GetString(0),
        Name = row.GetString(1),
        Quoted = row.GetString(2),
        Element = row.GetString(3),
        Type = row.GetString(4) + (row.GetBoolean(6) ? "[]" : ""),
        DeclaredType = row.GetString(5),
        IsArray = row.GetBoolean(6),
        IsComposite = row.GetBoolean(7),
        IsRequired = row.GetBoolean(8),
        IsUnique = row.GetBoolean(9),
        IsReferenced = row.GetBoolean(10),
        IsExactText = row.GetBoolean(11),
        Composites = row.GetFieldValue<string[]>(12),
        Timestamps = row.GetFieldValue<string[]>(13),
        Byteas = row.GetFieldValue<string[]>(14),
        Arrays = row.GetFieldValue<string[]>(15),
        Paths = row.GetFieldValue<string[]>(16),
    };

    /// <summary>A name without its case and underscores, by which a member finds a column or a field.</summary>
    public static string Plain(string name) => name.Replace("_", "", StringComparison.Ordinal).ToUpperInvariant();

    /// <summary>The names of the fields of the composite value at a path.</summary>
    public IEnumerable<string> FieldsAt(string path) => Paths
        .Where(one => one.LastIndexOf('/') == path.Length && one.StartsWith(path, StringComparison.Ordinal))
        .Select(one => one[(path.Length + 1)..]);
}
