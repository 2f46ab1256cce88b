using Divvy.Client.Storage;
using Divvy.Client.Storage.Leases;
using Divvy.Rpc;
using Divvy.Simulation.Nodes;
using Divvy.Simulation.World;

namespace Divvy.Simulation.Databases;

/// <summary>One process's engine on a <see cref="LeasedDatabase"/>.</summary>
/// <param name="database">Returns the database that the process's connection string leads to.</param>
/// <param name="link">The way there.</param>
/// <param name="process">The process.</param>
internal sealed class LeasedConnection(Func<LeasedDatabase> database, DatabaseLink link, SimProcess process)
    : IStateEngine, ILeasedEngine, INodeTable, IShapeTable, ICrashBackup
{
    private (long Epoch, TimeSpan Since) known;

    public INodeTable Leases => this;

    public IShapeTable Shapes => this;

    /// <summary>For how long the process has known of the database's current epoch; zero: it does not.</summary>
    public TimeSpan KnowsEpochFor => known.Epoch == database().Row.Epoch ? process.World.Now - known.Since : default;

    /// <summary>The epoch of the process's last successful claim.</summary>
    public long ClaimedEpoch { get; private set; }

    public async ValueTask<WriteStamp> ClaimAsync(ShardClaim claim, long sequence, CancellationToken cancellationToken)
    {
        var previous = await WriteAsync(() => database().Claim(process, claim, sequence), cancellationToken);
        ClaimedEpoch = claim.Tenancy.Epoch;
        return previous;
    }

    public ValueTask<bool> CommitAsync(ShardClaim claim, StateBatch batch, CancellationToken cancellationToken) =>
        new(WriteAsync(() => database().Commit(process, claim, batch), cancellationToken));

    public ValueTask<StatePage> ReadAsync(ShardClaim claim, IReadOnlyList<string> keys, CancellationToken cancellationToken) =>
        link.CallAsync(() => database().Values.ReadAsync(claim, keys, default), writes: false, cancellationToken);

    public ValueTask<StatePage> ScanAsync(ShardClaim claim, string from, CancellationToken cancellationToken) =>
        link.CallAsync(() => database().Values.ScanAsync(claim, from, default), writes: false, cancellationToken);

    public ValueTask<StatePage> FindDueAsync(ShardClaim claim, long afterMs, long untilMs, string from, CancellationToken cancellationToken) =>
        link.CallAsync(() => database().Values.FindDueAsync(claim, afterMs, untilMs, from, default), writes: false, cancellationToken);

    public async Task<LeaseRow> ReadAsync(string space, CancellationToken cancellationToken)
    {
        var row = await QueryAsync(() => database().Row, cancellationToken);
        if (row.Epoch != known.Epoch)
            known = (row.Epoch, process.World.Now);
        return row;
    }

    public Task<long> ReadHighestGenerationAsync(string space, CancellationToken cancellationToken) =>
        QueryAsync(() => database().HighestGeneration, cancellationToken);

    public Task<long?> RenewAsync(LeaseRow held, Renewal renewal, CancellationToken cancellationToken) =>
        WriteAsync(() => database().Renew(held, renewal), cancellationToken);

    public Task BeginEpochAsync(LeaseRow seen, LeaseRow next, CancellationToken cancellationToken) =>
        ExecuteAsync(() => database().BeginEpoch(seen, next), cancellationToken);

    public Task<(string[] Addresses, string Secret)> RegisterAsync(
        string space, string name, string address, CancellationToken cancellationToken) =>
        WriteAsync(() => (database().Register(name, address), ""), cancellationToken);

    public Task<byte[]> ReadSettingsAsync(string space, CancellationToken cancellationToken) =>
        QueryAsync(() => database().Settings, cancellationToken);

    public Task SaveSettingsAsync(string space, string cluster, byte[] settings, CancellationToken cancellationToken) =>
        ExecuteAsync(() => database().SaveSettings(cluster, settings), cancellationToken);

    public Task ReleaseAsync(string cluster, CancellationToken cancellationToken) =>
        ExecuteAsync(() => database().Release(cluster), cancellationToken);

    public Task<byte[]> ReadShapesAsync(string space, CancellationToken cancellationToken) =>
        QueryAsync(() => database().Shapes, cancellationToken);

    public Task<bool> SwapShapesAsync(string space, Tenancy tenancy, byte[] expected, byte[] next, CancellationToken cancellationToken) =>
        WriteAsync(() => database().SwapShapes(tenancy, expected, next), cancellationToken);

    public ICrashBackup CrashBackupOf(string space) => this;

    public Task TrySaveAsync(string key, byte[]? value, long revision) => TryAsync(late => ExecuteAsync(
        () =>
        {
            if (database().Crashes.GetValueOrDefault(key).Revision < revision)
                database().Crashes[key] = (value, revision);
        },
        late));

    public async Task<List<(string Key, byte[] Value)>> TryLoadAsync()
    {
        List<(string, byte[])> copies = [];
        await TryAsync(async late => copies = await QueryAsync(
            () => database().Crashes.Where(one => one.Value.Value is not null).Select(one => (one.Key, one.Value.Value!)).ToList(), late));
        return copies;
    }

    private async Task TryAsync(Func<CancellationToken, Task> attempt)
    {
        using var late = new CancellationTokenSource(TimeSpan.FromSeconds(1), process.Clock);
        await attempt(late.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private Task<T> QueryAsync<T>(Func<T> query, CancellationToken cancellationToken) =>
        link.CallAsync(() => new ValueTask<T>(query()), writes: false, cancellationToken).AsTask();

    private Task<T> WriteAsync<T>(Func<T> write, CancellationToken cancellationToken) =>
        link.CallAsync(() => new ValueTask<T>(write()), writes: true, cancellationToken).AsTask();

    private Task<bool> ExecuteAsync(Action write, CancellationToken cancellationToken) => WriteAsync(
        () =>
        {
            write();
            return true;
        },
        cancellationToken);
}
