using Divvy.Client.Storage;
using Divvy.Client.Storage.Leases;
using Divvy.Core.Keys;
using Divvy.Simulation.World;
using Divvy.Testing;

namespace Divvy.Simulation.Databases;

/// <summary>What a database with one namespace holds, and what its statements do (schema-2.sql). It can be copied as it
/// is at any instant.</summary>
internal sealed class LeasedDatabase(SimWorld world, string space, string identity, int pageSize = 1)
{
    private const long FirstMicros = 1_800_000_000_000_000;

    /// <summary>Each change so far. A copy repeats them.</summary>
    private readonly List<Action<LeasedDatabase>> changes = [];

    private readonly Dictionary<(long Generation, HashRange Range), SimProcess?> writers = [];
    private readonly Dictionary<(string Name, string Address), TimeSpan> nodes = [];
    private readonly long startMicros = FirstMicros + (long)world.Now.TotalMicroseconds;
    private LeaseRow row = new(space, identity, 0);

    /// <summary>Raised with the former and the new row.</summary>
    public event Action<LeaseRow, LeaseRow>? EpochBegins;

    public InMemoryEngine Values { get; } = new() { PageSize = pageSize };

    public LeaseRow Row => row with { NowMicros = FirstMicros + (long)world.Now.TotalMicroseconds, ServerStartMicros = startMicros };

    /// <summary>The copies of the keys about crashes. A backup of the database has none.</summary>
    public SortedDictionary<string, (byte[]? Value, long Revision)> Crashes { get; } = new(StringComparer.Ordinal);

    public byte[] Settings { get; private set; } = [];

    public byte[] Shapes { get; private set; } = [];

    public int Commits { get; private set; }

    public long HighestGeneration => writers.Keys.Select(fence => fence.Generation).DefaultIfEmpty().Max();

    public LeasedDatabase Copy()
    {
        var copy = new LeasedDatabase(world, space, identity, Values.PageSize) { row = row, Settings = Settings, Shapes = Shapes };
        changes.ForEach(copy.Apply);
        return copy;
    }

    public WriteStamp Claim(SimProcess writer, ShardClaim claim, long sequence)
    {
        var fence = (claim.Generation.Value, claim.Range);
        if ((claim.Tenancy.Cluster, claim.Tenancy.Epoch) != (row.Cluster, row.Epoch))
            throw new ShardStoreException(ShardStoreFailure.NotOwner, "Another epoch has begun.");
        if (writers.TryGetValue(fence, out var former) && former != writer)
            throw new ShardStoreException(ShardStoreFailure.NotOwner, $"There is another owner than {claim}.");
        var previous = Values.ClaimAsync(claim, sequence, default).AsTask().GetAwaiter().GetResult();
        Apply(database =>
        {
            _ = database.Values.ClaimAsync(claim, sequence, default).AsTask();
            database.writers[fence] = writer;
        });
        return previous;
    }

    public bool Commit(SimProcess writer, ShardClaim claim, StateBatch batch)
    {
        // Another server only confirms a batch that it has already.
        if (claim.Tenancy.ServerStartMicros is not 0 and var start && start != startMicros)
            batch = batch with { Previous = batch.Sequence };
        if (writers.GetValueOrDefault((claim.Generation.Value, claim.Range)) != writer
            || !Values.CommitAsync(claim, batch, default).AsTask().GetAwaiter().GetResult())
            return false;
        changes.Add(database => _ = database.Values.CommitAsync(claim, batch, default).AsTask());
        Commits++;
        return true;
    }

    public long? Renew(LeaseRow held, Renewal renewal)
    {
        if ((held.Cluster, held.Epoch) != (row.Cluster, row.Epoch))
            return null;
        row = row with
        {
            HeartbeatMicros = Row.NowMicros,
            Name = renewal.Name,
            Beat = renewal.KnownBeat is { } known ? Math.Max(row.Beat, known) + 1 : row.Beat,
            HasLostWrites = row.HasLostWrites || renewal.HasLostWrites || row.Beat < renewal.KnownBeat,
        };
        return row.Beat;
    }

    public void BeginEpoch(LeaseRow seen, LeaseRow next)
    {
        if ((seen.Cluster, seen.Epoch, seen.HeartbeatMicros, seen.AwaitsEpoch)
            != (row.Cluster, row.Epoch, row.HeartbeatMicros, row.AwaitsEpoch))
            return;
        var former = Row;
        row = next with { HeartbeatMicros = former.NowMicros };
        if (next.GenerationFloor > 0)
        {
            row = row with { GenerationFloor = Math.Max(next.GenerationFloor, HighestGeneration) };
            Apply(database => database.writers.Keys.ToList().ForEach(fence => database.writers[fence] = null));
        }

        EpochBegins?.Invoke(former, row);
    }

    public string[] Register(string name, string address)
    {
        nodes[(name, address)] = world.Now;
        var fresh = nodes.Where(node => node.Key.Name == name && world.Now - node.Value < LeaseRow.Ttl);
        return [.. fresh.Select(node => node.Key.Address).Order(StringComparer.Ordinal)];
    }

    public void SaveSettings(string cluster, byte[] settings) => Settings = cluster == row.Cluster ? settings : Settings;

    public bool SwapShapes(Tenancy tenancy, byte[] expected, byte[] next)
    {
        var isHeld = tenancy.Cluster == row.Cluster && tenancy.Epoch == row.Epoch && tenancy.ServerStartMicros == startMicros;
        if (!isHeld || !Shapes.AsSpan().SequenceEqual(expected))
            return false;
        Shapes = next;
        return true;
    }

    public void Release(string cluster) => row = cluster == row.Cluster ? row with { HeartbeatMicros = 0 } : row;

    /// <summary>As <c>divvy database accept</c> does.</summary>
    public void Accept() => row = row with { AwaitsEpoch = true };

    private void Apply(Action<LeasedDatabase> change)
    {
        changes.Add(change);
        change(this);
    }
}
