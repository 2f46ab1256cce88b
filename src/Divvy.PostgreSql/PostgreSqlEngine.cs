using System.Globalization;
using Divvy.Client.Storage;
using Divvy.Client.Storage.Leases;
using Divvy.Rpc.Sharding;
using Microsoft.Extensions.Logging;
using Npgsql;
using static Divvy.PostgreSql.Commands;

namespace Divvy.PostgreSql;

/// <summary>Keeps values in PostgreSQL (R32). Thread-safe.</summary>
/// <remarks>A fence is a row for a range of hashes. A commit updates it in the transaction that writes the values, so
/// it ends before the next owner's claim or sees that claim. A claim cuts the fences that it overlaps, so splits and
/// merges move no values. A fence also names its writer, so that a new epoch can fence every owner at once.
/// </remarks>
internal sealed class PostgreSqlEngine : IStateEngine, ISelectiveEngine, IMonitoredEngine, ILeasedEngine, IDisposable
{
    /// <summary>Connections for each kind of statement. A second one keeps working while the first waits for a lock.
    /// </summary>
    private const int Lanes = 2;

    private readonly Guid writer = Guid.NewGuid();
    private readonly Database database;
    private readonly Statements sql;
    private readonly KeyMigrationLoop keyMigration;
    private readonly RoundTrips<CommitTrip.Request, bool> commits;
    private readonly RoundTrips<ReadTrip.Request, StatePage> reads;
    private readonly RoundTrips<Func<NpgsqlConnection, Task<long[]>>, long[]> claims;
    private readonly RoundTrips<Func<NpgsqlConnection, Task<List<Row>>>, List<Row>> scans;
    private volatile bool hasWorkIndex;

    public PostgreSqlEngine(Database database, Statements sql, ILogger logger)
    {
        (this.database, this.sql) = (database, sql);
        var installer = new SchemaInstaller(sql, logger);
        keyMigration = new(database, sql, TimeProvider.System, logger);
        database.Prepare = async connection =>
        {
            if (await installer.RunAsync(connection).ConfigureAwait(false) < PostgreSqlSchema.Version)
                await keyMigration.StartAsync(connection).ConfigureAwait(false);
        };
        commits = new(database, new CommitTrip(sql, writer), Lanes);
        reads = new(database, new ReadTrip(sql), Lanes);
        claims = new(database, new SingleTrip<long[]>(), Lanes);
        scans = new(database, new SingleTrip<List<Row>>(), Lanes);
        Leases = new(database, sql.Schema);
    }

    public LeaseTable Leases { get; }

    INodeTable ILeasedEngine.Leases => Leases;

    public IShapeTable Shapes => Leases.Shapes;

    public async ValueTask StartAsync(CancellationToken cancellationToken) =>
        await claims.RunAsync(_ => Task.FromResult<long[]>([]), cancellationToken).ConfigureAwait(false);

    public async ValueTask<WriteStamp> ClaimAsync(ShardClaim claim, long sequence, CancellationToken cancellationToken)
    {
        var result = await claims.RunAsync(
            connection => connection.WriteAsync(
                sql.Claim, Of(claim.Tenancy.Cluster), Of(claim.Tenancy.Epoch), Of(claim.Namespace), Of(writer),
                First(claim), Last(claim), Of(claim.Generation.Value), Of(sequence)),
            cancellationToken).ConfigureAwait(false);
        return result is [var generation, var last] ? new(generation, last) : throw new ShardStoreException(
            ShardStoreFailure.NotOwner,
            result is []
                ? $"PostgreSQL has given namespace {claim.Namespace} to another cluster, or begun another epoch."
                : $"PostgreSQL has a later owner than {claim}. If this lasts, another cluster of an earlier version of"
                    + " Divvy uses the schema: see docs/guides/postgresql.md.");
    }

    public ValueTask<bool> CommitAsync(ShardClaim claim, StateBatch batch, CancellationToken cancellationToken) =>
        new(commits.RunAsync(new(claim, batch), cancellationToken));

    public ValueTask<StatePage> ReadAsync(
        ShardClaim claim, IReadOnlyList<string> keys, CancellationToken cancellationToken) =>
        new(reads.RunAsync(new(claim, keys, []), cancellationToken));

    public ValueTask<StatePage> ReadPartsAsync(
        ShardClaim claim, IReadOnlyList<StateKey> parts, CancellationToken cancellationToken) =>
        new(reads.RunAsync(new(claim, [], parts), cancellationToken));

    public async ValueTask<StatePage> ListAsync(
        ShardClaim claim, string name, ulong firstHash, int count, CancellationToken cancellationToken)
    {
        var rows = await scans.RunAsync(
            connection => connection.QueryAsync(
                sql.List, Row.Read, Of(claim.Namespace), Of(RowCodec.Signed(firstHash)), Last(claim),
                Of(RowCodec.Escape(name)), Of((long)count)),
            cancellationToken).ConfigureAwait(false);
        return new([.. Row.EntriesOf(rows)], "", null);
    }

    public ValueTask<StatePage> ScanAsync(ShardClaim claim, string from, CancellationToken cancellationToken) =>
        ReadPageAsync(sql.Scan, claim, from, cancellationToken);

    /// <summary>Without the index, each call would read the whole shard.</summary>
    public async ValueTask<StatePage> FindWorkAsync(ShardClaim claim, string from, CancellationToken cancellationToken)
    {
        hasWorkIndex = hasWorkIndex
            || await QueryAsync(new DatabaseInspection(sql).HasWorkIndexAsync, cancellationToken).ConfigureAwait(false);
        if (!hasWorkIndex)
        {
            throw new ShardStoreException(
                ShardStoreFailure.Refused,
                "PostgreSQL lacks the index entries_work: see docs/operate/upgrades.md#from-schema-1.");
        }

        return await ReadPageAsync(sql.FindWork, claim, from, cancellationToken).ConfigureAwait(false);
    }

    public ValueTask<DatabaseReport> InspectAsync(string space, CancellationToken cancellationToken) =>
        QueryAsync(connection => new DatabaseInspection(sql).ReadAsync(connection, space), cancellationToken);

    /// <summary>Its cursor is the expiry of the page's first value, a space, and that value's cursor.</summary>
    public async ValueTask<StatePage> FindDueAsync(
        ShardClaim claim, long afterMs, long untilMs, string from, CancellationToken cancellationToken)
    {
        var (firstMs, (hash, key)) = from.Split(' ', 2) is [var time, var cursor]
            ? (long.Parse(time, CultureInfo.InvariantCulture), ScanCursor.Parse(cursor))
            : (afterMs + 1, (0UL, new StateKey("")));
        var rows = await scans.RunAsync(
            connection => connection.QueryAsync(
                sql.FindDue, Row.Read, Of(claim.Namespace), First(claim), Last(claim), Of(untilMs), Of(firstMs),
                Of(RowCodec.Signed(hash)), Of(RowCodec.KeyColumnOf(key)), Of(RowCodec.Escape(key.Name))),
            cancellationToken).ConfigureAwait(false);
        var entries = Row.EntriesOf(rows).ToList();
        return entries is { Count: Statements.PageRows } and [.., var next]
            ? new(entries[..^1], $"{next.ExpiresMs} {ScanCursor.Of(next.Key)}", null)
            : new(entries, "", null);
    }

    public void Dispose()
    {
        keyMigration.Dispose();
        database.Dispose();
    }

    private async ValueTask<StatePage> ReadPageAsync(
        string statement, ShardClaim claim, string from, CancellationToken cancellationToken)
    {
        var (hash, key) = from.Length > 0 ? ScanCursor.Parse(from) : (claim.Range.Start, new StateKey(""));
        var rows = await scans.RunAsync(
            connection => connection.QueryAsync(
                statement, Row.Read, Of(claim.Namespace), First(claim), Last(claim), Of(RowCodec.Signed(hash)),
                Of(RowCodec.KeyColumnOf(key)), Of(RowCodec.Escape(key.Name))),
            cancellationToken).ConfigureAwait(false);
        var entries = Row.EntriesOf(rows).ToList();
        var stamp = Row.StampOf(rows, claim.Range);
        var isFull = entries.Count == Statements.PageRows
            || (entries.Count > 1 && entries.Sum(one => (long)one.Value!.Value.Length) >= Statements.PageBytes);
        return isFull ? new(entries[..^1], ScanCursor.Of(entries[^1].Key), stamp) : new(entries, "", stamp);
    }

    /// <summary>Runs a query with a result of its own on the connections of scans.</summary>
    private async ValueTask<T> QueryAsync<T>(Func<NpgsqlConnection, Task<T>> query, CancellationToken cancellationToken)
    {
        T result = default!;
        await scans.RunAsync(
            async connection =>
            {
                result = await query(connection).ConfigureAwait(false);
                return [];
            },
            cancellationToken).ConfigureAwait(false);
        return result;
    }

    private static NpgsqlParameter First(ShardClaim claim) => Of(RowCodec.Signed(claim.Range.Start));

    private static NpgsqlParameter Last(ShardClaim claim) => Of(RowCodec.Signed(claim.Range.Last));
}
