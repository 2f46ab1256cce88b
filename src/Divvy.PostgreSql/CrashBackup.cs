using System.Buffers.Binary;
using Divvy.Client.Storage;
using Divvy.Rpc;
using Npgsql;
using static Divvy.PostgreSql.Commands;

namespace Divvy.PostgreSql;

/// <summary>Keeps a cluster's keys about crashes as rows of <c>entries</c>, in the same way as
/// <see cref="ShapeTable"/>. A value begins with its revision, so that a later one compares as greater. Thread-safe.
/// </summary>
internal sealed class CrashBackup(
    RoundTrips<Func<NpgsqlConnection, Task<object?>>, object?> trips, string schema, string space) : ICrashBackup
{
    private const string IsCopy = "namespace = '' AND hash = 2 AND key = $1";

    private static readonly TimeSpan timeout = TimeSpan.FromSeconds(1);

    public Task TrySaveAsync(string key, byte[]? value, long revision)
    {
        byte[] raw = [.. new byte[sizeof(long)], .. value ?? []];
        BinaryPrimitives.WriteInt64BigEndian(raw, revision);
        var sql = value is null
            ? $"DELETE FROM {schema}.entries WHERE {IsCopy} AND name = $2 AND raw < $3"
            : $"""
                WITH updated AS (UPDATE {schema}.entries SET raw = $3 WHERE {IsCopy} AND name = $2 AND raw < $3)
                INSERT INTO {schema}.entries (namespace, hash, key, name, raw, expires_ms)
                SELECT '', 2, $1, $2, $3, 1 WHERE NOT EXISTS (SELECT FROM {schema}.entries WHERE {IsCopy} AND name = $2)
                """;
        return TryQueryAsync(sql, _ => true, Of(space), Of(key), Of(raw));
    }

    public Task<List<(string Key, byte[] Value)>> TryLoadAsync() => TryQueryAsync(
        $"SELECT name, substr(raw, {sizeof(long) + 1}) FROM {schema}.entries WHERE {IsCopy} AND raw > '' ORDER BY raw",
        row => (row.GetString(0), row.GetFieldValue<byte[]>(1)),
        Of(space));

    private async Task<List<T>> TryQueryAsync<T>(
        string sql, Func<NpgsqlDataReader, T> read, params NpgsqlParameter[] values)
    {
        using var late = new CancellationTokenSource(timeout);
        try
        {
            var rows = await trips.RunAsync(
                async connection => await connection.QueryAsync(sql, read, values).ConfigureAwait(false), late.Token)
                .ConfigureAwait(false);
            return (List<T>)rows!;
        }
        catch (Exception failure) when (failure is ShardStoreException or OperationCanceledException)
        {
            // The node reports a database that is unavailable.
            return [];
        }
    }
}
