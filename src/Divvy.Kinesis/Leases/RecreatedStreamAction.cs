namespace Divvy.Streams.Leases;

/// <summary>What happens when a stream is deleted and re-created with the same name. The existing leases belong to the
/// old stream and do not apply to the new one.</summary>
public enum RecreatedStreamAction
{
    /// <summary>The new stream is read from its oldest record, and a warning is logged.</summary>
    BeginAnew,

    /// <summary>Nothing is read until an operator intervenes. New workers fail to start, and running workers log a
    /// warning.</summary>
    Refuse,
}
