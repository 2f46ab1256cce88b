using Divvy.Client.Storage;
using Npgsql;
using static Divvy.PostgreSql.Commands;

namespace Divvy.PostgreSql;

/// <summary>Reads keys of several shards in one statement.</summary>
internal sealed class ReadTrip(Statements sql) : IRoundTrip<ReadTrip.Request, StatePage>
{
    private const int MaxRequests = 256;

    /// <summary>A request for more keys is background work, which would delay the others.</summary>
    private const int MaxKeysToJoin = 8;

    public bool Writes => false;

    public bool CanJoin(List<Request> group, Request next) =>
        group.Count < MaxRequests && group[0].Claim.Namespace == next.Claim.Namespace
        && Math.Max(group[0].Count, next.Count) <= MaxKeysToJoin;

    public async Task<StatePage[]> RunAsync(NpgsqlConnection connection, List<Request> group)
    {
        if (group is [{ Keys: [], Parts: [{ Name: not "" } only] } single])
            return [await ReadPageAsync(connection, single.Claim, only).ConfigureAwait(false)];
        var parts = group.SelectMany(one => one.Parts).Distinct().ToLookup(part => part.Name is not "");
        var rows = await connection.QueryAsync(
            sql.Read,
            Row.Read,
            Of(group[0].Claim.Namespace),
            Of(group.Select(one => RowCodec.Signed(one.Claim.Range.Start)).Distinct().ToArray()),
            Of(group.SelectMany(one => one.Keys).Select(RowCodec.HashOf).Distinct().ToArray()),
            Of(parts[false].Select(key => RowCodec.HashOf(key.Key)).ToArray()),
            Of(parts[false].Select(RowCodec.KeyColumnOf).ToArray()),
            Of(parts[true].Select(page => RowCodec.HashOf(page.Key)).ToArray()),
            Of(parts[true].Select(RowCodec.KeyColumnOf).ToArray()),
            Of(parts[true].Select(page => RowCodec.Escape(page.Name)).ToArray())).ConfigureAwait(false);
        var entries = Row.EntriesOf(rows).DistinctBy(one => one.Key).ToList();
        var ofKey = entries.ToLookup(one => one.Key.Key);
        var ofPart = entries.ToLookup(one => KeyCache.PartOf(one.Key));
        var fences = rows.FindAll(row => row.Entry is null);
        return
        [
            .. group.Select(one => new StatePage(
                [.. one.Keys.SelectMany(key => ofKey[key]), .. one.Parts.SelectMany(part => ofPart[part])],
                "",
                Row.StampOf(fences, one.Claim.Range))),
        ];
    }

    private async Task<StatePage> ReadPageAsync(NpgsqlConnection connection, ShardClaim claim, StateKey page)
    {
        var rows = await connection.QueryAsync(
            sql.ReadPage,
            Row.Read,
            Of(claim.Namespace),
            Of(RowCodec.Signed(claim.Range.Start)),
            Of(RowCodec.HashOf(page.Key)),
            Of(RowCodec.KeyColumnOf(page)),
            Of(RowCodec.Escape(page.Name))).ConfigureAwait(false);
        return new([.. Row.EntriesOf(rows)], "", Row.StampOf(rows, claim.Range));
    }

    /// <summary>What one shard reads.</summary>
    /// <param name="Claim">The shard.</param>
    /// <param name="Keys">Keys with all their values.</param>
    /// <param name="Parts">Keys without their pages, and single pages.</param>
    public sealed record Request(ShardClaim Claim, IReadOnlyList<string> Keys, IReadOnlyList<StateKey> Parts)
    {
        public int Count => Keys.Count + Parts.Count;
    }
}
