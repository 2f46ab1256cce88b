namespace Divvy.Core.Hosting;

/// <summary>The limits and timeouts of a host. Times are in milliseconds.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HostMachineOptions
{
    /// <summary>The maximum number of concurrent handler calls. Calls that exceed <see cref="HandlerTimeoutMs"/> do not
    /// count, so that a stuck shard does not block the others. Default: 16.</summary>
    public int MaxConcurrentHandlers { get; init; } = 16;

    /// <summary>The timeout of a handler call. PrepareAdd, Add and Drop are cancelled; PrepareDrop only causes a
    /// warning, because an exclusive shard waits for it. Default: 30 seconds.</summary>
    public long HandlerTimeoutMs { get; init; } = 30_000;

    /// <summary>The timeout of Add for a shard that is unavailable until the call returns. The namespace's setting
    /// arrives with the session. Default: 10 seconds.</summary>
    public long ActivationTimeoutMs { get; init; } = 10_000;

    /// <summary>How long to wait for a cancelled PrepareAdd or Add before the shard proceeds without it. The abandoned
    /// call has no valid token, and its result is dropped when it ends. Default: 1 second.</summary>
    public long AbandonAfterMs { get; init; } = 1_000;

    /// <summary>How many times a failing PrepareDrop is attempted before the shard is released without its state. A
    /// server cancels the move after the first failure, unless the host is stopping. Default: 5, about 3
    /// seconds.</summary>
    public int YieldAttempts { get; init; } = 5;

    /// <summary>The delay before the first retry of a failed handler call. It doubles up to <see cref="RetryMaxMs"/>.
    /// Default: 200 ms.</summary>
    public long RetryFirstMs { get; init; } = 200;

    /// <summary>The maximum delay between retries of a failed handler call. Default: 3 seconds, so that unavailable
    /// shards recover within seconds after their dependencies do.</summary>
    public long RetryMaxMs { get; init; } = 3_000;

    /// <summary>How often an acknowledgement that a server waits for is resent while its role lasts. The interval is
    /// longer if more than 64 shards wait. Default: 1 second.</summary>
    public long AckRepeatMs { get; init; } = 1_000;

    /// <summary>How long requests are forwarded after a shard has moved away (R17). Routers learn of a move much
    /// sooner. Default: 5 seconds.</summary>
    public long ForwardForMs { get; init; } = 5_000;

    /// <summary>The maximum time that a request waits here, regardless of its deadline. Default: 10 seconds.</summary>
    public long MaxWaitMs { get; init; } = 10_000;

    /// <summary>The maximum number of requests that wait for one shard. Default: 1,024.</summary>
    public int MaxWaitingPerShard { get; init; } = 1_024;

    /// <summary>The maximum number of waiting requests across all shards. Default: 16,384.</summary>
    public int MaxWaiting { get; init; } = 16_384;

    /// <summary>How long a lost shard waits for its requests in flight before it is dropped. Applies when there is no
    /// yield (a lost lease or an affinity flip). Default: 5 seconds.</summary>
    public long DropGraceMs { get; init; } = 5_000;

    /// <summary>The fraction of the session TTL that is kept as a safety margin (R18). At least
    /// <see cref="DriftRateSum"/>. Default: 0.1, which covers clock drift (about 0.0002 per clock) and a late
    /// check.</summary>
    public double MarginFraction { get; init; } = 0.1;

    /// <summary>The minimum safety margin of the session TTL. Default: 50 ms.</summary>
    public long MinMarginMs { get; init; } = 50;

    /// <summary>The maximum drift rate between the store's clock and this one. Default: 0.001.</summary>
    public double DriftRateSum { get; init; } = 0.001;

    /// <summary>The maximum number of unacknowledged heartbeats. Acknowledgements of older ones are ignored. Default:
    /// 64.</summary>
    public int MaxOutstandingHeartbeats { get; init; } = 64;

    /// <summary>Returns the safety margin for a granted TTL.</summary>
    public long MarginMs(long ttlMs) =>
        Math.Max(MinMarginMs, (long)Math.Ceiling(ttlMs * Math.Max(MarginFraction, DriftRateSum)));

    /// <summary>Returns the validation errors. Empty if all values are valid.</summary>
    public IReadOnlyList<string> Validate()
    {
        var errors = new OptionErrors();
        errors.Positive(MaxConcurrentHandlers);
        errors.Positive(HandlerTimeoutMs);
        errors.Positive(ActivationTimeoutMs);
        errors.Positive(YieldAttempts);
        errors.Positive(RetryFirstMs);
        errors.Positive(AckRepeatMs);
        errors.Positive(MaxWaitMs);
        errors.Positive(MaxOutstandingHeartbeats);
        errors.NotBelow(RetryMaxMs, RetryFirstMs);
        errors.Check(
            MarginFraction,
            !(MarginFraction < DriftRateSum || MarginFraction >= 1),
            $"at least {nameof(DriftRateSum)} and below 1");
        errors.NotNegative(MaxWaiting);
        errors.NotNegative(MaxWaitingPerShard);
        errors.NotNegative(ForwardForMs);
        errors.NotNegative(DropGraceMs);
        errors.NotNegative(MinMarginMs);
        errors.NotNegative(AbandonAfterMs);
        return errors;
    }
}
