namespace Divvy.Client.Listing;

/// <summary>Timeout and retry options for a <see cref="ListedShardClient"/>.</summary>
public sealed record ListedShardClientOptions
{
    /// <summary>The time limit for a call, across all servers. Default: 10 seconds.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long to wait for one server before trying the next. Default: 3 seconds, enough for the store to
    /// elect a new leader.</summary>
    public TimeSpan ServerTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>The initial retry delay after all servers fail. It doubles up to <see cref="RetryMax"/>.
    /// Default: 50 ms.</summary>
    public TimeSpan RetryMin { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The maximum delay between retries. Default: 1 second.</summary>
    public TimeSpan RetryMax { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Throws an <see cref="ArgumentException"/> that lists everything that is wrong.</summary>
    internal void Validate()
    {
        var errors = new OptionErrors();
        errors.Positive(Timeout);
        errors.Positive(ServerTimeout);
        errors.Positive(RetryMin);
        errors.NotBelow(RetryMax, RetryMin);
        OptionErrors.ThrowIfAny(errors);
    }
}
