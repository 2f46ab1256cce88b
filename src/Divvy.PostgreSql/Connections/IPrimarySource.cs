using Npgsql;

namespace Divvy.PostgreSql.Connections;

/// <summary>Opens connections to the primary. Implementations are thread-safe.</summary>
internal interface IPrimarySource : IDisposable
{
    /// <summary>Returns a connection that has just responded.</summary>
    Task<NpgsqlConnection> OpenAsync();

    /// <summary>Opens a connection without the thread pool. Null: the primary is not known.</summary>
    NpgsqlConnection? OpenBlocking();

    /// <summary>Takes back a connection that works.</summary>
    ValueTask ReturnAsync(NpgsqlConnection connection) => connection.DisposeAsync();

    /// <summary>Whether a statement was denied to a user that the connection string no longer has. Later connections
    /// then have the new one.</summary>
    bool TryReplaceUser(NpgsqlConnection connection, Exception failure) => false;

    /// <summary>Forgets the idle connections, and which host is the primary.</summary>
    void Reset();
}
