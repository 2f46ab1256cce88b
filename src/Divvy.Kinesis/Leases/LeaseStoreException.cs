namespace Divvy.Streams.Leases;

/// <summary>The lease store did not respond or rejected the request. The outcome of the write is unknown.</summary>
/// <param name="message">The operation, the table or namespace, the error, and what to do.</param>
/// <param name="inner">The inner exception.</param>
public sealed class LeaseStoreException(string message, Exception? inner = null) : Exception(message, inner);
