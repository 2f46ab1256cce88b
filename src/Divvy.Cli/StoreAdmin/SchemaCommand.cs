using System.CommandLine;
using Divvy.Commands.Parsing;
using Divvy.PostgreSql;

namespace Divvy.Cli.StoreAdmin;

/// <summary><c>divvy store schema</c>: the SQL for a database whose application may not create tables.</summary>
internal static class SchemaCommand
{
    public static Command Create(StoreVerb verb)
    {
        var schema = TypedOption.Text("--schema", "divvy", "NAME", "The schema, as in Divvy:Store:Schema.");
        var role = TypedOption.Text("--role", "", "NAME", "Grant this role what the application needs.");
        return verb.Offline(
            "schema",
            "Print the SQL that creates the schema of a ShardStore in PostgreSQL.",
            [schema, role],
            parsed => new
            {
                Sql = PostgreSqlSchema.GetScript(
                    parsed.GetValue(schema) ?? "", parsed.GetValue(role) is [_, ..] name ? name : null),
            },
            script => script.Sql.TrimEnd());
    }
}
