using System.Text;

namespace Divvy.PostgreSql;

/// <summary>The SQL of the schema, for an administrator who creates it instead of the application.</summary>
public static class PostgreSqlSchema
{
    private const int MaxNameBytes = 63;

    /// <summary>The version that this package creates and uses.</summary>
    internal const int Version = 3;

    internal static readonly string[] WrittenTables = ["entries", "fences", "namespaces", "clusters", "nodes"];

    private static readonly string[] ReadTables = ["migrations", "state", "identity", "node_secret"];

    /// <summary>Gets a script that creates the schema in one transaction.</summary>
    /// <param name="schema">The name of the schema, as in <c>Divvy:Store:Schema</c>. It is case-sensitive.</param>
    /// <param name="role">The application's role, which is granted what it needs. Default: no grants.</param>
    /// <exception cref="ArgumentException">A name is empty or too long.</exception>
    public static string GetScript(string schema = "divvy", string? role = null) => ScriptFrom(0, schema, role);

    /// <summary>Gets a script that migrates the schema in one transaction. Instances of earlier versions can keep
    /// running during and after it. It fails, and changes nothing, if it would hold up their writes for long.</summary>
    /// <param name="fromVersion">The highest version in the schema's table <c>migrations</c>.</param>
    /// <param name="schema">The name of the schema, as in <c>Divvy:Store:Schema</c>. It is case-sensitive.</param>
    /// <param name="role">The application's role, which is granted what it needs. Default: no grants.</param>
    /// <exception cref="ArgumentException">A name is invalid, or there is no migration from that version.</exception>
    public static string GetMigrationScript(int fromVersion, string schema = "divvy", string? role = null) =>
        fromVersion is >= 1 and < Version
            ? ScriptFrom(fromVersion, schema, role)
            : throw new ArgumentException(
                $"There is no migration from version {fromVersion}: the current version is {Version}.");

    /// <exception cref="ArgumentException">It is no valid name.</exception>
    internal static string Quote(string name) =>
        string.IsNullOrWhiteSpace(name) || Encoding.UTF8.GetByteCount(name) > MaxNameBytes
            || name.Any(letter => char.IsControl(letter) || letter == '$')
            ? throw new ArgumentException(
                $"'{name}' is not a valid name for a schema or role: use 1 to {MaxNameBytes} bytes, without '$'.")
            : $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    internal static string CreateSchema(string quoted) => $"CREATE SCHEMA IF NOT EXISTS {quoted}";

    /// <summary>The statements that lead to a version. If several instances run them, all but one fail on a duplicate.
    /// </summary>
    internal static string[] Migration(int version, string quoted)
    {
        using var file = typeof(PostgreSqlSchema).Assembly.GetManifestResourceStream($"schema-{version}.sql")!;
        using var reader = new StreamReader(file);
        // Statements are separated by an empty line, and contain none.
        var statements = Array.ConvertAll(
            reader.ReadToEnd().ReplaceLineEndings("\n").Trim().Split("\n\n"),
            statement => statement.TrimEnd(';').Replace("{schema}", quoted, StringComparison.Ordinal));
        if (version != 3)
            return statements;
        var keys = PrimaryKey.All.Select(key => key.Add(quoted));
        return [$"DO $$ BEGIN {PrimaryKey.LimitLockWait}; END $$", .. keys, .. statements];
    }

    private static string ScriptFrom(int version, string schema, string? role)
    {
        var name = Quote(schema);
        List<string> statements = version == 0 ? [CreateSchema(name)] : [];
        for (var next = version + 1; next <= Version; next++)
            statements.AddRange(Migration(next, name));
        if (role is not null)
        {
            statements.Add($"GRANT USAGE ON SCHEMA {name} TO {Quote(role)}");
            statements.Add($"GRANT SELECT ON {Tables(ReadTables)} TO {Quote(role)}");
            statements.Add($"GRANT SELECT, INSERT, UPDATE, DELETE ON {Tables(WrittenTables)} TO {Quote(role)}");
            statements.Add($"GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA {name} TO {Quote(role)}");
        }

        return string.Join(";\n\n", ["BEGIN", .. statements, "COMMIT;\n"]);

        string Tables(string[] tables) => string.Join(", ", tables.Select(table => $"{name}.{table}"));
    }
}
