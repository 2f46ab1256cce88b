using System.Text;

namespace Divvy.PostgreSql;

/// <summary>The SQL of the schema, for an administrator who creates it instead of the application.</summary>
public static class PostgreSqlSchema
{
    private const int MaxNameBytes = 63;

    /// <summary>The version that this package creates and uses.</summary>
    internal const int Version = 1;

    /// <summary>Gets a script that creates the schema in one transaction.</summary>
    /// <param name="schema">The name of the schema, as in <c>Divvy:Store:Schema</c>. It is case-sensitive.</param>
    /// <param name="role">The application's role, which is granted what it needs. Default: no grants.</param>
    /// <exception cref="ArgumentException">A name is empty or too long.</exception>
    public static string GetScript(string schema = "divvy", string? role = null)
    {
        var name = Quote(schema);
        string[] grants = role is null ? [] :
        [
            $"GRANT USAGE ON SCHEMA {name} TO {Quote(role)}",
            $"GRANT SELECT ON {name}.migrations, {name}.state TO {Quote(role)}",
            $"GRANT SELECT, INSERT, UPDATE, DELETE ON {name}.entries, {name}.fences, {name}.namespaces"
                + $" TO {Quote(role)}",
            $"GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA {name} TO {Quote(role)}",
        ];
        return string.Join(";\n\n", ["BEGIN", CreateSchema(name), .. Migration(1, name), .. grants, "COMMIT;\n"]);
    }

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
        return Array.ConvertAll(
            reader.ReadToEnd().ReplaceLineEndings("\n").Trim().Split("\n\n"),
            statement => statement.TrimEnd(';').Replace("{schema}", quoted, StringComparison.Ordinal));
    }
}
