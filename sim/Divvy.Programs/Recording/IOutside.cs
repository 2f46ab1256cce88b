namespace Divvy.Programs.Recording;

/// <summary>What the application reaches outside of its cluster: the recorder of its runs, a table and a log. No fault
/// affects them. All arguments and results can be serialized as JSON.</summary>
public interface IOutside
{
    Task<RunTicket> BeginAsync(RunStart start);

    Task EndAsync(RunEnd end);

    /// <summary>Writes rows of the projected table, unless it has later versions.</summary>
    Task WriteRowsAsync(IReadOnlyList<Row> rows);

    /// <summary>Returns the rows that are not deleted.</summary>
    Task<IReadOnlyList<Row>> ReadRowsAsync();

    /// <summary>Returns the owner that a projection has recorded.</summary>
    Task<TableOwner> ReadOwnerAsync(string projection);

    /// <summary>Records an owner, unless the projection has another one than expected.</summary>
    Task<bool> TryWriteOwnerAsync(string projection, string? expected, TableOwner owner);

    /// <summary>Returns the records of the log from an index on.</summary>
    Task<LogPage> ReadLogAsync(int from);
}
