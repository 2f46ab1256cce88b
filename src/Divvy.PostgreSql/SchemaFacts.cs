namespace Divvy.PostgreSql;

/// <summary>What shows whether an existing schema holds one whole copy of the data (D8 in docs/design/database.md).
/// Pure.</summary>
/// <remarks>A dump has the tables first, then their rows, and then keys, indexes and triggers. So a dump that was cut
/// short anywhere in its rows leaves a schema without these.</remarks>
/// <param name="Version">The highest version in the table <c>migrations</c>; 0: it is empty.</param>
/// <param name="KeyedTables">The tables that have a primary key.</param>
/// <param name="Objects">The names of the indexes and triggers.</param>
internal sealed record SchemaFacts(long Version, IReadOnlyList<string> KeyedTables, IReadOnlyList<string> Objects)
{
    public const string Renamed =
        "The store's schema in PostgreSQL has been renamed, but its functions still use the tables under its former"
        + " name. Give it that name again.";

    private const string Guide = "See 'A rejected database' in docs/operate/backup.md.";

    private static readonly (int Since, string Table)[] keys =
    [
        (1, "migrations"), (1, "namespaces"), (2, "clusters"), (2, "identity"), (2, "node_secret"), (2, "nodes"),
        (3, "entries"), (3, "fences"),
    ];

    private static readonly (int Since, string Name)[] objects = [(1, "entries_due"), (3, "second_load")];

    public static string LoadedTwice(string evidence) =>
        $"A dump was loaded over the existing data of the store's schema in PostgreSQL: {evidence}. Drop the schema and"
            + $" restore the dump again, or repair the data. {Guide}";

    public static string Incomplete(string missing) =>
        $"The store's schema in PostgreSQL lacks {missing}, so its restore is incomplete or still running. Restore a"
            + $" whole dump into a database without the schema. {Guide}";

    /// <summary>The problem of a table that must have exactly one row of some kind; null: it has.</summary>
    public static string? CheckSingleRow(string table, long count) => count switch
    {
        0 => Incomplete($"the rows of the table '{table}'"),
        1 => null,
        _ => LoadedTwice($"the table '{table}' has the rows of two databases"),
    };

    /// <summary>Says what the schema lacks; null: nothing.</summary>
    public string? FindMissing()
    {
        if (Version == 0)
            return Incomplete("the rows of the table 'migrations'");
        if (Array.Find(keys, key => key.Since <= Version && !KeyedTables.Contains(key.Table)).Table is { } table)
            return Incomplete($"the primary key of the table '{table}'");
        var name = Array.Find(objects, one => one.Since <= Version && !Objects.Contains(one.Name)).Name;
        return name is null ? null : Incomplete($"'{name}'");
    }
}
