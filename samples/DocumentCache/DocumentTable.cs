using Divvy.Client.Hosting;
using Npgsql;

namespace DocumentCache;

/// <summary>Documents in PostgreSQL, which accepts writes only from the latest owner of their shard.</summary>
internal sealed class DocumentTable(NpgsqlDataSource database)
{
    /// <summary>Fences off all former owners. Returns false if a later owner has claimed the shard.</summary>
    public async Task<bool> ClaimAsync(ShardContext shard, CancellationToken cancellationToken)
    {
        await using var command = Command(
            """
            INSERT INTO fences VALUES ($1, $2)
            ON CONFLICT (shard) DO UPDATE SET generation = $2 WHERE fences.generation <= $2
            """,
            shard.Shard.Value, shard.Generation.Value);
        return await command.ExecuteNonQueryAsync(cancellationToken) == 1;
    }

    /// <summary>Locks the fence, so the write commits before the next owner's claim or returns false.</summary>
    public async Task<bool> WriteAsync(ShardContext shard, string key, string body)
    {
        await using var command = Command(
            """
            INSERT INTO documents (key, body)
            SELECT $3, $4 FROM fences WHERE shard = $1 AND generation = $2 FOR SHARE
            ON CONFLICT (key) DO UPDATE SET body = excluded.body
            """,
            shard.Shard.Value, shard.Generation.Value, key, body);
        return await command.ExecuteNonQueryAsync() == 1;
    }

    public async Task<string?> ReadAsync(string key)
    {
        await using var command = Command("SELECT body FROM documents WHERE key = $1", key);
        return (string?)await command.ExecuteScalarAsync();
    }

    private NpgsqlCommand Command(string text, params object[] values)
    {
        var command = database.CreateCommand(text);
        foreach (var value in values)
            command.Parameters.AddWithValue(value);
        return command;
    }
}
