namespace Divvy.Coordination.History.Views;

/// <summary>An instance whose session has ended.</summary>
internal sealed record GoneInstanceView
{
    public const string HasStopped = "stopped";
    public const string WasLost = "lost";

    public required string Id { get; init; }

    /// <summary>In hexadecimal.</summary>
    public required string Session { get; init; }

    public required string Zone { get; init; }

    /// <summary><c>stopped</c>: it closed its session. <c>lost</c>: its session expired.</summary>
    public required string How { get; init; }

    /// <summary>When it stopped, or about when a lost instance last worked.</summary>
    public required DateTimeOffset Time { get; init; }

    public required DateTimeOffset SessionEnded { get; init; }

    /// <summary>The shards that it moved away before its session ended.</summary>
    public required int ShardsReleased { get; init; }

    /// <summary>The shards that it still owned when its session ended.</summary>
    public required int ShardsLost { get; init; }

    /// <summary>From <see cref="Time"/> until the last lost shard was served again, or until now.</summary>
    public required long UnavailableMs { get; init; }

    public required bool IsRecovered { get; init; }

    /// <summary>The failures in the whole namespace from <see cref="Time"/> until shortly after the recovery.</summary>
    public required long FailedRequests { get; init; }

    /// <summary>The number of shards by their next owner.</summary>
    public required IReadOnlyDictionary<string, int> Destinations { get; init; }
}
