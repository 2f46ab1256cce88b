namespace Divvy.Client.Listing;

/// <summary>A call about listed shards was rejected, or no server responded in time.</summary>
/// <param name="message">The operation, the namespace and the response.</param>
/// <param name="inner">The underlying exception.</param>
public sealed class ListedShardException(string message, Exception? inner = null) : Exception(message, inner);
