using Divvy.Client.Storage;
using Divvy.Simulation.World;
using Divvy.Testing;

namespace Divvy.Simulation.Nodes;

/// <summary>Where the nodes of a run keep their values, and how each loads them.</summary>
internal sealed class SimValues
{
    private readonly SimRandom random;
    private readonly InMemoryEngine? database;
    private readonly Func<ShardStoreOptions>? given;

    /// <param name="world">The run.</param>
    /// <param name="given">Creates each node's options. Null: the seed draws them, and whether there is a database.</param>
    public SimValues(SimWorld world, Func<ShardStoreOptions>? given = null)
    {
        this.given = given;
        random = world.Fork("values");
        database = given is null && random.Chance(0.35) ? new InMemoryEngine { PageSize = 1 } : null;
    }

    public bool HasDatabase => database is not null;

    /// <summary>The budget holds about two keys, and beside a table no key is an object.</summary>
    public ShardStoreOptions NewOptions() => given?.Invoke() ?? new()
    {
        Loading = random.Chance(0.35) ? ValueLoading.OnDemand : ValueLoading.Resident,
        CacheBytes = 2000,
        MinValuesForNote = 0,
        PlainKeys = 0,
    };

    public IStateEngine? Connect(SimProcess process) => database is null ? null : new SimDatabase(database, new(process, random));
}
