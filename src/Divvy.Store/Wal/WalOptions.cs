namespace Divvy.Store.Wal;

/// <summary>How a log is laid out.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record WalOptions
{
    /// <summary>The size of a log segment in bytes. Segments are zero-filled ahead. Default: 64,000,000, as in etcd.
    /// </summary>
    public long SegmentSize { get; init; } = 64_000_000;
}
