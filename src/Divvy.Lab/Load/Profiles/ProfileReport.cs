using Divvy.Lab.Experiments;

namespace Divvy.Lab.Load.Profiles;

/// <summary>What a run of a profile measured. Latencies count from when a request was due.</summary>
internal sealed record ProfileReport
{
    public required LoadProfile Profile { get; init; }

    public required LatencySummary Overall { get; init; }

    /// <summary>By the name of the stream.</summary>
    public required IReadOnlyDictionary<string, LatencySummary> Streams { get; init; }

    public required double ErrorRate { get; init; }

    /// <summary>Why requests failed and how many, the most frequent first.</summary>
    public IReadOnlyList<KeyValuePair<string, long>> Causes { get; init; } = [];

    /// <summary>The part of the answers that came from the gateway's memory.</summary>
    public required double CacheHitRate { get; init; }

    /// <summary>The ten keys that were asked for most.</summary>
    public required IReadOnlyList<(string Key, long Count)> TopKeys { get; init; }

    public required TimeSpan Elapsed { get; init; }

    public required IReadOnlyList<ProfileSecond> Seconds { get; init; }

    /// <summary>The profile's limits.</summary>
    public IReadOnlyList<Bar> Limits =>
    [
        new Bar("p95 latency", IsFast, Overall.P95Ms, Profile.MostP95Ms, "ms"),
        new Bar("failed requests", ErrorRate < Profile.MostErrors, 100 * ErrorRate, 100 * Profile.MostErrors, "%"),
    ];

    private bool IsFast => Overall.Count > 0 && Overall.P95Ms < Profile.MostP95Ms;

    public bool Passed => Limits.All(limit => limit.Passed);
}
