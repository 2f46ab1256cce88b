namespace Divvy.Streams.Leases;

/// <summary>The write was rejected because this worker no longer holds the lease. Another worker continues from the
/// last checkpoint. Stop processing the shard.</summary>
public sealed class LeaseLostException(string message, Exception? inner = null) : Exception(message, inner);
