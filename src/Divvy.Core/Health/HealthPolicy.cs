namespace Divvy.Core.Health;

/// <summary>When and for how long an instance whose handlers fail gets no new shards. Times are in
/// milliseconds.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HealthPolicy
{
    /// <summary>On how many different shards an instance must fail in a row before it is suspended. An instance that
    /// serves no shards is suspended after the first failure. Default: 2, because one shard that cannot be loaded
    /// anywhere does not indicate an unhealthy instance.</summary>
    public int Failures { get; init; } = 2;

    /// <summary>How long the first suspension lasts. It doubles after each failed trial. Default: 1 second.</summary>
    public long PauseMs { get; init; } = 1_000;

    /// <summary>The maximum length of a suspension. Default: 31 seconds (under two trials per minute).</summary>
    public long MaxPauseMs { get; init; } = 31_000;

    /// <summary>How long an instance that failed on a shard is avoided for that shard, if another is available.
    /// Default: 2 minutes.</summary>
    public long PenaltyMs { get; init; } = 120_000;

    /// <summary>Returns the validation errors. Empty if all values are valid.</summary>
    public IReadOnlyList<string> Validate()
    {
        var errors = new OptionErrors();
        errors.Positive(Failures);
        errors.Positive(PauseMs);
        errors.Positive(PenaltyMs);
        errors.NotBelow(MaxPauseMs, PauseMs);
        return errors;
    }

    /// <summary>How long after a change of owner a shard is not moved again for balancing. Default: 1 minute, a few
    /// times as long as loads need to settle after a move.</summary>
    public long CooldownMs { get; init; } = 60_000;
}
