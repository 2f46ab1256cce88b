using Divvy.Client.Storage;
using Divvy.Simulation.World;

namespace Divvy.Simulation.Nodes;

/// <summary>One process's connection to a database. Calls take time and fail, and a write that has failed can still
/// arrive, long after its process has crashed.</summary>
internal sealed class SimDatabase(IStateEngine database, SimProcess process, SimRandom random) : IStateEngine
{
    private TimeSpan downUntil;

    public ValueTask<WriteStamp> ClaimAsync(ShardClaim claim, long sequence, CancellationToken cancellationToken) =>
        CallAsync(() => database.ClaimAsync(claim, sequence, default), writes: true, cancellationToken);

    public ValueTask<bool> CommitAsync(ShardClaim claim, StateBatch batch, CancellationToken cancellationToken) =>
        CallAsync(() => database.CommitAsync(claim, batch, default), writes: true, cancellationToken);

    public ValueTask<StatePage> ReadAsync(ShardClaim claim, IReadOnlyList<string> keys, CancellationToken cancellationToken) =>
        CallAsync(() => database.ReadAsync(claim, keys, default), writes: false, cancellationToken);

    public ValueTask<StatePage> ScanAsync(ShardClaim claim, string from, CancellationToken cancellationToken) =>
        CallAsync(() => database.ScanAsync(claim, from, default), writes: false, cancellationToken);

    public ValueTask<StatePage> FindDueAsync(ShardClaim claim, long afterMs, long untilMs, string from, CancellationToken cancellationToken) =>
        CallAsync(() => database.FindDueAsync(claim, afterMs, untilMs, from, default), writes: false, cancellationToken);

    private static async Task ArriveAsync<T>(Func<ValueTask<T>> call)
    {
        try
        {
            await call();
        }
        catch (ShardStoreException)
        {
            // Nobody waits for it.
        }
    }

    private async ValueTask<T> CallAsync<T>(Func<ValueTask<T>> call, bool writes, CancellationToken cancellationToken)
    {
        var world = process.World;
        if (random.Chance(0.002))
            downUntil = world.Now + random.Exponential(TimeSpan.FromSeconds(1));
        await TravelAsync(cancellationToken);
        if (world.Now < downUntil)
            throw new ShardStoreException(ShardStoreFailure.Unavailable, "The database is down.");
        if (writes && random.Chance(0.05))
        {
            world.Schedule(random.Exponential(TimeSpan.FromSeconds(random.Pick([0.001, 3]))), () => _ = ArriveAsync(call));
            throw new ShardStoreException(ShardStoreFailure.OutcomeUnknown, "The connection broke.");
        }

        var result = await call();
        await TravelAsync(cancellationToken);
        return result;
    }

    private Task TravelAsync(CancellationToken cancellationToken) =>
        Task.Delay(TimeSpan.FromMilliseconds(random.Pick([1, 1, 2, 30])), process.Clock, cancellationToken);
}
