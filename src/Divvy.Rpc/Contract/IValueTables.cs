namespace Divvy.Rpc;

/// <summary>The value tables of the store member in a server's own process. A table is named by the prefix of its
/// namespace's values. Its keys are a hash (8 bytes, big endian) and a path. Thread-safe.</summary>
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
    Task<long?> TryWriteAsync(TableWrite write);

    /// <summary>Finds keys of a complete table by their expiry, the earliest first, as far as this member has applied.
    /// </summary>
    /// <param name="prefix">The table.</param>
    /// <param name="hashes">The first and the last hash to include.</param>
    /// <param name="after">The start, which is excluded. Without a key, all keys of that time are.</param>
    /// <param name="untilMs">The last time to include.</param>
    /// <param name="count">The most keys to return.</param>
    List<(long Ms, byte[] Key)> FindDue(
        string prefix, (ulong First, ulong Last) hashes, (long Ms, byte[]? Key) after, long untilMs, int count);
}
