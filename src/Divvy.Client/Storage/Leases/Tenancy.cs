namespace Divvy.Client.Storage.Leases;

/// <summary>An epoch in which a cluster holds a database. The database accepts a claim only in its current one.
/// </summary>
/// <param name="Cluster">The cluster's ID.</param>
/// <param name="Epoch">The epoch.</param>
/// <param name="GenerationFloor">Generations up to this one were issued before the epoch.</param>
/// <param name="EventFloor">As in <see cref="LeaseRow.EventFloor"/>.</param>
internal sealed record Tenancy(string Cluster, long Epoch, long GenerationFloor = 0, long EventFloor = 0)
{
    /// <summary>For servers of an earlier version. It is valid until a cluster takes the lease.</summary>
    public static readonly Tenancy BeforeLeases = new("", 0);

    /// <inheritdoc cref="LeaseRow.ServerStartMicros"/>
    public long ServerStartMicros { get; init; }

    /// <summary>Identifies a period in which the database has not gone back (D7 in docs/design/database.md). A new
    /// server ends it, and so does an operator's acceptance, which sets the event floor. 0: it is not known.</summary>
    public long Era => ServerStartMicros + EventFloor;
}
