using Npgsql;

namespace Divvy.PostgreSql.Projections;

/// <summary>Makes the statements that write a projection into one table. Immutable.</summary>
/// <remarks>A write is one round trip and one transaction. Its first statement raises the versions, and waits for other
/// writers of the same entities. The others have new snapshots, so they see those writers' rows, and write the rows
/// whose version is still the highest.</remarks>
internal sealed class ProjectionSql
{
    /// <summary>Half of what the protocol allows for a statement, because a nested list takes several.</summary>
    private const int MaxParameters = 32_000;

    private readonly string projection;
    private readonly RowShape shape;

    /// <summary>The columns besides the key, each with the index of its property.</summary>
    private readonly List<(int Index, TableColumn Column)> mapped;

    /// <exception cref="InvalidOperationException">A column is missing.</exception>
    public ProjectionSql(string projection, List<TableColumn> columns, string keyColumn, RowShape shape)
    {
        this.projection = projection;
        this.shape = shape;
        Key = Find(columns, keyColumn);
        // A row may repeat the key, which is taken from the entity.
        mapped = [.. shape.Names.Select(name => Find(columns, name)).Index().Where(one => one.Item != Key)];
    }

    public TableColumn Key { get; }

    /// <summary>Lists each key that would take over or delete an existing row, with that row's key.</summary>
    public string FindTakenRows => $"""
        SELECT c.key, t.{Key.Quoted}::text FROM {VersionSql.Changes} JOIN {Key.Table} AS t ON {IsRowOfChange}
        WHERE c.is_deleted OR NOT {VersionSql.HasRow}
        """;

    private string IsRowOfChange => $"t.{Key.Quoted} = c.key::{Key.Type}";

    public static NpgsqlParameter<T> Parameter<T>(T value) => new() { TypedValue = value };

    /// <summary>The parameters of <see cref="VersionSql.Changes"/>.</summary>
    public NpgsqlParameter[] ParametersOf(ProjectedRow[] rows) =>
    [
        Parameter(projection),
        Parameter(Array.ConvertAll(rows, row => row.Key)),
        Parameter(Array.ConvertAll(rows, row => row.Hash)),
        Parameter(Array.ConvertAll(rows, row => row.Version)),
        Parameter(Array.ConvertAll(rows, row => row.Values is null)),
    ];

    public NpgsqlBatchCommand RaiseVersions(ProjectedRow[] rows) => CommandOf(rows, _ => VersionSql.Raise);

    /// <summary>Fails if a column has another type by now. PostgreSQL would silently cast a value of the former one.
    /// </summary>
    public NpgsqlBatchCommand CheckColumns()
    {
        var command = new NpgsqlBatchCommand("""
            SELECT ('The column ' || attname || ' has another type now, so the write is repeated.')::int
            FROM pg_attribute JOIN unnest($2::text[], $3::text[]) AS known (name, type) ON attname = name
            WHERE attrelid = $1::regclass AND format_type(atttypid, atttypmod) <> type
            """);
        command.Parameters.Add(Parameter(Key.Table));
        command.Parameters.Add(Parameter(mapped.Select(one => one.Column.Name).ToArray()));
        command.Parameters.Add(Parameter(mapped.Select(one => one.Column.DeclaredType).ToArray()));
        return command;
    }

    /// <summary>Deletes rows first, which frees their unique values.</summary>
    public IEnumerable<NpgsqlBatchCommand> WriteRows(ProjectedRow[] rows)
    {
        if (Array.FindAll(rows, row => row.Values is null) is [_, ..] deleted)
        {
            yield return CommandOf(deleted, _ => $"""
                DELETE FROM {Key.Table} WHERE {Key.Quoted} = ANY (ARRAY(
                    SELECT c.key::{Key.Type} FROM {VersionSql.Changes} WHERE {VersionSql.IsCurrent}))
                """);
        }

        foreach (var some in rows.Where(row => row.Values is not null).Chunk(MaxParameters / (mapped.Count + 1)))
            yield return CommandOf(some, values => Upsert(some, values));
    }

    /// <summary>Replaces each unique value that a row is about to give up with a placeholder.</summary>
    public IEnumerable<NpgsqlBatchCommand> ReleaseUniqueValues(ProjectedRow row) =>
        from one in mapped
        let column = one.Column
        where column is { IsUnique: true, Placeholder: not null }
        select CommandOf([row], values => $"""
            UPDATE {Key.Table} AS t SET {column.Quoted} = {column.Placeholder}
            WHERE t.{Key.Quoted} = (SELECT c.key::{Key.Type} FROM {VersionSql.Changes} WHERE {VersionSql.IsCurrent})
                AND t.{column.Quoted} IS DISTINCT FROM {values.Add(row.Values![one.Index], column)}
            """);

    private static TableColumn Find(List<TableColumn> columns, string name) =>
        columns.Find(column => column.Name == name)
            ?? columns.Find(column => TableColumn.Plain(column.Name) == TableColumn.Plain(name))
            ?? throw new InvalidOperationException(
                $"The table {columns.FirstOrDefault()?.Table} has no column for {name}. It has"
                    + $" {string.Join(", ", columns.Select(column => column.Name))}.");

    private NpgsqlBatchCommand CommandOf(ProjectedRow[] rows, Func<ColumnValues, string> write)
    {
        var command = new NpgsqlBatchCommand();
        command.Parameters.AddRange(ParametersOf(rows));
        command.CommandText = write(new(shape, command.Parameters));
        return command;
    }

    private string Upsert(ProjectedRow[] rows, ColumnValues values)
    {
        var tuples = rows.Select((row, index) =>
        {
            var cells = mapped.Select(one => $", {values.Add(row.Values![one.Index], one.Column)}");
            return $"({index + 1}{string.Concat(cells)})";
        });
        var names = mapped.ConvertAll(one => one.Column.Quoted);
        var fields = string.Concat(mapped.Select(one => $", v{one.Index}"));
        var updates = string.Join(", ", names.Select(name => $"{name} = excluded.{name}"));
        // The subquery is evaluated once and hashed, whatever the planner expects of it.
        return $"""
            INSERT INTO {Key.Table} ({string.Join(", ", names.Prepend(Key.Quoted))})
            SELECT ($2)[n]::{Key.Type}{fields} FROM (VALUES {string.Join(", ", tuples)}) AS v (n{fields})
            WHERE n NOT IN (SELECT c.n FROM {VersionSql.Changes} WHERE NOT {VersionSql.IsCurrent})
            ON CONFLICT ({Key.Quoted}) DO {(updates is "" ? "NOTHING" : $"UPDATE SET {updates}")}
            """;
    }
}
