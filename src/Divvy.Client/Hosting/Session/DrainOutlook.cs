namespace Divvy.Client.Hosting.Session;

/// <summary>Whether a drain can still get anywhere. Not when no other instance takes shards, and not without a server,
/// which would have to move them. Thread-safe.</summary>
internal sealed class DrainOutlook(TimeProvider time)
{
    /// <summary>How long it has to look hopeless: the shards' next owner may be about to start, and another server is
    /// found in less.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan interval = TimeSpan.FromMilliseconds(50);

    private volatile bool hasServer;
    private volatile bool nobodyTakes;

    public bool HasServer
    {
        get => hasServer;
        set
        {
            hasServer = value;
            nobodyTakes &= value;
        }
    }

    /// <summary>What the server says.</summary>
    public void Say(bool nobodyTakesShards) => nobodyTakes = nobodyTakesShards;

    public async Task IsHopelessAsync(CancellationToken cancellationToken)
    {
        long? since = null;
        while (since is null || time.GetElapsedTime(since.Value) < Patience)
        {
            since = hasServer && !nobodyTakes ? null : since ?? time.GetTimestamp();
            await Task.Delay(interval, time, cancellationToken).ConfigureAwait(false);
        }
    }
}
