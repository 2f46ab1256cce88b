namespace Divvy.Simulation.Runs;

/// <summary>What a run simulates.</summary>
internal enum WorkloadKind
{
    /// <summary>Members of the embedded store and clients of its API.</summary>
    Store,

    /// <summary>Members of the store, servers, instances, routers and their callers.</summary>
    Distributor,

    /// <summary>Workers that share the shards of a stream by a lease table.</summary>
    Streams,

    /// <summary>Nodes that find each other, look after their cluster and keep values.</summary>
    Nodes,

    /// <summary>A distributor whose store is restored from backups, or recovered from one member.</summary>
    Restores,

    /// <summary>Handlers that call other keys, at random, while shards are moved, split and merged.</summary>
    Chains,

    /// <summary>Nodes whose entities execute generated programs.</summary>
    Entities,

    /// <summary>Two clusters of nodes with one database, and a second database.</summary>
    Databases,

    /// <summary>Nodes that restart with compatible and incompatible builds.</summary>
    Shapes,

    /// <summary>Nodes with work that ends its process.</summary>
    Crashes,

    /// <summary>Stream consumers whose processors are generated programs, on both lease stores.</summary>
    Consumers,
}
