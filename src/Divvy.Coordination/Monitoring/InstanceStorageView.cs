namespace Divvy.Coordination.Monitoring;

/// <summary>One instance's use of the engine in the last 10 seconds.</summary>
/// <param name="Instance">The instance. Empty for the sum of all.</param>
/// <param name="Commits">Attempts to commit a batch.</param>
/// <param name="Errors">Those that have failed.</param>
/// <param name="P50Ms">Their median duration. Null: there were none.</param>
/// <param name="P99Ms">The 99th percentile.</param>
/// <param name="BatchSize">The mean number of values in them.</param>
/// <param name="CacheHitRatio">The share of uses that found their key in memory. Null: no key was used on
/// demand.</param>
/// <param name="FullestShardPercent">How much of its share of <c>MaxBytes</c> the fullest shard has taken.</param>
/// <param name="Problem">Why it cannot use its database. Null: it can.</param>
internal sealed record InstanceStorageView(
    string Instance,
    long Commits,
    long Errors,
    double? P50Ms,
    double? P99Ms,
    double? BatchSize,
    double? CacheHitRatio,
    int FullestShardPercent,
    string? Problem);
