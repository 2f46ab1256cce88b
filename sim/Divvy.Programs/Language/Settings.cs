namespace Divvy.Programs.Language;

/// <summary>The cluster that a script runs on. A script names only the settings that differ from these defaults.</summary>
public sealed record Settings
{
    public int Nodes { get; init; } = 1;

    public int Shards { get; init; } = 1;

    /// <summary>Whether a database keeps the values instead of the embedded store.</summary>
    public bool Database { get; init; }

    /// <summary>Whether values are loaded on demand, into a small cache.</summary>
    public bool OnDemand { get; init; }

    /// <summary>Whether each turn gets a new object.</summary>
    public bool PerTurn { get; init; }

    /// <summary>Whether idle entities leave memory at once. The simulator then also keeps little due work there.</summary>
    public bool Evict { get; init; }

    /// <summary>The attempts of a message, timer or handler.</summary>
    public int Attempts { get; init; } = 2;

    /// <summary>How many turns may wait for an entity.</summary>
    public int Queue { get; init; } = 1024;

    /// <summary>How many undelivered messages, or unfinished effects, an entity may have.</summary>
    public int Outbox { get; init; } = 4096;

    /// <summary>How many events an entity keeps.</summary>
    public int Events { get; init; } = 1000;

    /// <summary>How many seconds an event is kept.</summary>
    public int EventSeconds { get; init; } = 3600;

    /// <summary>How many attempts of a class of effects run at once.</summary>
    public int Effects { get; init; } = 100;

    /// <summary>The space for all resident values.</summary>
    public int Megabytes { get; init; } = 512;

    /// <summary>By how many seconds a node's clock can be wrong.</summary>
    public int Skew { get; init; }
}
