using System.Runtime.InteropServices;
using Divvy.Client.Storage;
using Npgsql;
using static Divvy.PostgreSql.Commands;

namespace Divvy.PostgreSql;

/// <summary>Commits the batches of several shards in one transaction. A fenced batch does not affect the others.
/// </summary>
internal sealed class CommitTrip(Statements sql, Guid writer) : IRoundTrip<CommitTrip.Request, bool>
{
    private const int MaxBatches = 128;
    private const int MaxBytes = 4 << 20;

    public bool Writes => true;

    public bool CanJoin(List<Request> group, Request next)
    {
        var bytes = next.Bytes;
        foreach (var one in group)
        {
            // A statement can update a fence only once.
            if (one.Claim.Namespace != next.Claim.Namespace || one.Claim.Range.Start == next.Claim.Range.Start)
                return false;
            if (one.Claim.Tenancy.ServerStartMicros != next.Claim.Tenancy.ServerStartMicros)
                return false;
            bytes += one.Bytes;
        }

        return group.Count < MaxBatches && bytes <= MaxBytes;
    }

    public async Task<bool[]> RunAsync(NpgsqlConnection connection, List<Request> group)
    {
        var count = group.Sum(one => one.Batch.Changes.Count);
        var (batches, hashes, expiries) = (new long[count], new long[count], new long[count]);
        var (keys, names, values, isJson) = (new string[count], new string[count], new byte[]?[count], new bool[count]);
        var row = 0;
        for (var index = 0; index < group.Count; index++)
        {
            foreach (var (key, value, expiresMs) in group[index].Batch.Changes)
            {
                (batches[row], hashes[row], expiries[row]) = (index + 1, RowCodec.HashOf(key.Key), expiresMs);
                (keys[row], names[row]) = (RowCodec.KeyColumnOf(key), RowCodec.Escape(key.Name));
                if (value is { } bytes)
                    (values[row], isJson[row]) = (ArrayOf(bytes), RowCodec.IsQueryableJson(bytes.Span));
                row++;
            }
        }

        var accepted = await connection.WriteAsync(
            sql.Commit, Of(group[0].Claim.Namespace), Of(writer),
            Column(one => RowCodec.Signed(one.Claim.Range.Start)), Column(one => RowCodec.Signed(one.Claim.Range.Last)),
            Column(one => one.Claim.Generation.Value), Column(one => one.Batch.Previous),
            Column(one => one.Batch.Sequence),
            Of(batches), Of(hashes), Of(keys), Of(names), Of(values), Of(isJson), Of(expiries),
            Of(Array.Exists(values, value => value is null)),
            Of(group[0].Claim.Tenancy.ServerStartMicros)).ConfigureAwait(false);
        var results = new bool[group.Count];
        foreach (var number in accepted)
            results[number - 1] = true;
        return results;

        NpgsqlParameter Column(Func<Request, long> select) => Of(group.Select(select).ToArray());
    }

    private static byte[] ArrayOf(ReadOnlyMemory<byte> bytes) =>
        MemoryMarshal.TryGetArray(bytes, out var part) && part.Count == part.Array!.Length
            ? part.Array
            : bytes.ToArray();

    /// <summary>The batch of one shard.</summary>
    public sealed record Request(ShardClaim Claim, StateBatch Batch)
    {
        public long Bytes { get; } = Batch.Changes.Sum(change => (long)(change.Value?.Length ?? 0));
    }
}
