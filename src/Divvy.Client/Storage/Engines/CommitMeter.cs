using Divvy.Client.Metering;

namespace Divvy.Client.Storage;

/// <summary>Measures the attempts to commit a batch. Thread-safe; one reader.</summary>
internal sealed class CommitMeter
{
    private long changes;

    public RecentCounter Attempts { get; } = new();

    /// <summary>The number of values in the attempts since the last call.</summary>
    public long TakeChanges() => Interlocked.Exchange(ref changes, 0);

    /// <param name="space">The namespace.</param>
    /// <param name="batch">What was sent.</param>
    /// <param name="duration">How long the attempt took.</param>
    /// <param name="failure">Null: the engine has responded with the outcome.</param>
    public void Record(string space, WriteBatch batch, TimeSpan duration, ShardStoreFailure? failure)
    {
        Attempts.Record(duration, failed: failure is not null);
        Interlocked.Add(ref changes, batch.Changes.Count);
        if (ClientMetrics.CommitDuration.Enabled)
        {
            var outcome = failure?.ToString() ?? "ok";
            ClientMetrics.CommitDuration.Measure(
                duration.TotalSeconds, new("namespace", space), new("outcome", outcome));
        }
    }
}
