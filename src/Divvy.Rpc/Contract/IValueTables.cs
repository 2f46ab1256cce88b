namespace Divvy.Rpc;

/// <summary>The value tables of the store member in a server's own process. A table is named by the prefix of its
/// namespace's values. Its keys are <see cref="TableKey"/>s. Thread-safe.</summary>
internal interface IValueTables
{
    /// <summary>Whether the table exists and has all values, as far as this member has applied. It stays so.</summary>
    bool IsComplete(string prefix);

    /// <summary>Creates the table if need be, and moves the next values into it. Null: nothing has happened, for
    /// example because a member runs an earlier release.</summary>
    /// <exception cref="RpcException">The outcome is unknown.</exception>
    Task<(long Revision, int Count, int Bytes)?> TryMoveAsync(string prefix, int maxKeys);

    /// <summary>Returns the revision of the write, or null if it has not happened. A transaction of etcd's API tells
    /// why. The table keeps the arrays of large contents.</summary>
    /// <exception cref="RpcException">The outcome is unknown.</exception>
    ValueTask<long?> TryWriteAsync(TableWrite write);

    /// <summary>Runs code that starts several writes and does not block. They then share one sync of the log.
    /// </summary>
    void ProposeTogether(Action startWrites);

    /// <summary>The value of one of the store's keys, as far as this member has applied. Empty: it has none.</summary>
    ReadOnlyMemory<byte> ReadKey(byte[] key);

    /// <summary>Visits values in the order of their keys, from the first key up to the end, which is excluded. Without
    /// an end, it reads to the last value.</summary>
    void Read(byte[] prefix, byte[] first, byte[]? end, TableVisitor visit);

    /// <summary>Finds the keys with some hashes by their expiry, the earliest first, as far as this member has applied.
    /// The start is excluded. If it has no key, so are all keys of its time.</summary>
    List<(long Ms, byte[] Key)> FindDue(
        string prefix, (ulong First, ulong Last) hashes, (long Ms, byte[]? Key) after, long untilMs, int count);
}
