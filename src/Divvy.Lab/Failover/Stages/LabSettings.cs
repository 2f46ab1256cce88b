namespace Divvy.Lab.Failover.Stages;

/// <summary>How the lab runs.</summary>
internal sealed record LabSettings
{
    /// <summary>Instances and shards of the first assignment.</summary>
    public const int ManyInstances = 100;
    public const int ManyShards = 10_000;

    /// <summary>How long an instance may be silent.</summary>
    public static readonly TimeSpan SessionTtl = TimeSpan.FromSeconds(3);

    /// <summary>Endpoints of an etcd; null: the embedded store.</summary>
    public string? Etcd { get; init; }

    /// <summary>Members of the embedded store, each with a data folder and in a server of its own; 0: one in
    /// memory.</summary>
    public int Nodes { get; init; }

    public int Instances { get; init; } = 10;

    public int Shards { get; init; } = 1_000;

    /// <summary>Requests per second while shards are moved on purpose; null: what the machine sustains.</summary>
    public int? RequestsPerSecond { get; init; }

    /// <summary>How long the last of a stage's first instances takes to release each shard.</summary>
    public TimeSpan HandoffDelay { get; init; }

    /// <summary>Random rounds after the scenarios.</summary>
    public int Rounds { get; init; } = 5;

    public int Seed { get; init; } = 1;

    /// <summary>Names of the scenarios to run; empty: all.</summary>
    public IReadOnlyList<string> Only { get; init; } = [];

    public required string Folder { get; init; }
}
