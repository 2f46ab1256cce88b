namespace Divvy.Client.Storage.Leases;

/// <summary>What a database has recorded about the cluster that uses a namespace (D2 in docs/design/database.md). A
/// namespace without a row has the default values.</summary>
/// <param name="Namespace">The namespace.</param>
/// <param name="Database">The identity of the database.</param>
/// <param name="NowMicros">The database's clock when the row was read, in microseconds of Unix time.</param>
internal sealed record LeaseRow(string Namespace, string Database, long NowMicros)
{
    /// <summary>How long a heartbeat keeps other clusters out.</summary>
    public static readonly TimeSpan Ttl = TimeSpan.FromSeconds(5);

    /// <summary>When the database server that has returned the row was started. It changes with each failover.
    /// </summary>
    public long ServerStartMicros { get; init; }

    /// <summary>The ID of the cluster that holds the lease; empty: none has held it.</summary>
    public string Cluster { get; init; } = "";

    public string Name { get; init; } = "";

    /// <summary>Another name that an operator has allowed for the next cluster; empty: none.</summary>
    public string AllowedName { get; init; } = "";

    public long Epoch { get; init; }

    /// <summary>Counts the renewals by instances. It only grows, unless the database goes back in time.</summary>
    public long Beat { get; init; }

    /// <summary>The time of the last renewal; 0: the cluster has released the lease.</summary>
    public long HeartbeatMicros { get; init; }

    /// <summary>At least the highest generation of earlier epochs; 0: this epoch has fenced no owner.</summary>
    public long GenerationFloor { get; init; }

    /// <summary>Exceeds the sequence numbers of the events that the database may have lost; 0: it has lost none.
    /// </summary>
    public long EventFloor { get; init; }

    /// <summary>An operator has accepted the content of the database, and no epoch has begun since.</summary>
    public bool AwaitsEpoch { get; init; }

    /// <summary>This epoch has begun with such an acceptance.</summary>
    public bool IsAccepted { get; init; }

    /// <summary>The database has lost acknowledged writes, and no operator has accepted that yet.</summary>
    public bool HasLostWrites { get; init; }

    /// <summary>An operator has accepted the database with a pause, and has not resumed the namespace yet.</summary>
    public bool IsPaused { get; init; }

    public TimeSpan Age => TimeSpan.FromMicroseconds(NowMicros - HeartbeatMicros);

    public bool IsExpired => Age > Ttl;

    /// <summary>Whether a cluster with this name may succeed the holder.</summary>
    public bool Allows(string name) => name == Name || name == AllowedName;
}
