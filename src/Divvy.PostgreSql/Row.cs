using Divvy.Client.Storage;
using Divvy.Core.Keys;
using Npgsql;

namespace Divvy.PostgreSql;

/// <summary>A row of a read in <see cref="Statements"/>: a value or a fence.</summary>
internal readonly record struct Row(StateEntry? Entry, long First, long Last, WriteStamp Stamp)
{
    public static Row Read(NpgsqlDataReader row)
    {
        if (row.IsDBNull(1))
            return new(null, row.GetInt64(0), row.GetInt64(5), new(row.GetInt64(6), row.GetInt64(7)));
        var key = new StateKey(RowCodec.KeyOfColumn(row.GetString(1)), RowCodec.Unescape(row.GetString(2)));
        var value = !row.IsDBNull(3) ? row.GetFieldValue<byte[]>(3)
            : !row.IsDBNull(4) ? row.GetFieldValue<byte[]>(4)
            : [];
        return new(new StateEntry(key, value, row.GetInt64(5)), 0, 0, default);
    }

    /// <summary>The default if no fence has exactly this range.</summary>
    public static WriteStamp StampOf(List<Row> rows, HashRange range) => rows.Find(row => row.Entry is null
        && row.First == RowCodec.Signed(range.Start) && row.Last == RowCodec.Signed(range.Last)).Stamp;

    public static IEnumerable<StateEntry> EntriesOf(List<Row> rows) =>
        rows.Where(row => row.Entry is not null).Select(row => row.Entry!.Value);
}
