namespace Divvy.Store.Metrics;

/// <summary>What has passed between this member and one other since the start; both directions of connection counted
/// together. Thread-safe; each number is exact, a set of them is not one moment's.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PeerCounters
{
    private long sentBytes;
    private long receivedBytes;
    private long writes;
    private long sendFailures;
    private long disconnections;
    private long activeConnections;
    private long snapshotSends;
    private long snapshotSendFailures;
    private long snapshotReceives;

    public long SentBytes => Interlocked.Read(ref sentBytes);

    public long ReceivedBytes => Interlocked.Read(ref receivedBytes);

    /// <summary>Writes to sockets; each carries everything that waited.</summary>
    public long Writes => Interlocked.Read(ref writes);

    /// <summary>Frames that were dropped: no connection, or a full lane.</summary>
    public long SendFailures => Interlocked.Read(ref sendFailures);

    /// <summary>Connections to the member that were closed.</summary>
    public long Disconnections => Interlocked.Read(ref disconnections);

    /// <summary>Connections open now: 2 when both directions work.</summary>
    public long ActiveConnections => Interlocked.Read(ref activeConnections);

    /// <summary>Snapshots the member took over.</summary>
    public long SnapshotSends => Interlocked.Read(ref snapshotSends);

    public long SnapshotSendFailures => Interlocked.Read(ref snapshotSendFailures);

    /// <summary>Snapshots that arrived whole.</summary>
    public long SnapshotReceives => Interlocked.Read(ref snapshotReceives);

    internal void CountWrite(int bytes)
    {
        Interlocked.Increment(ref writes);
        Interlocked.Add(ref sentBytes, bytes);
    }

    internal void CountRead(int bytes) => Interlocked.Add(ref receivedBytes, bytes);

    internal void CountSendFailure() => Interlocked.Increment(ref sendFailures);

    internal void CountConnected() => Interlocked.Increment(ref activeConnections);

    internal void CountDisconnected()
    {
        Interlocked.Decrement(ref activeConnections);
        Interlocked.Increment(ref disconnections);
    }

    internal void CountSnapshotSent(bool succeeded) =>
        Interlocked.Increment(ref (succeeded ? ref snapshotSends : ref snapshotSendFailures));

    internal void CountSnapshotReceived() => Interlocked.Increment(ref snapshotReceives);
}
