namespace Divvy.Coordination.History.Series;

/// <summary>What a series measures. The numbers are sent between servers.</summary>
internal enum SeriesKind
{
    /// <summary>The requests at all owners, and those that reached none.</summary>
    Namespace = 0,

    /// <summary>The requests at all gateways.</summary>
    Gateways = 1,

    Instance = 2,

    Shard = 3,

    /// <summary>The writes to the store.</summary>
    Store = 4,
}
