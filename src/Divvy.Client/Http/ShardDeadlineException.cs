namespace Divvy.Client.Http;

/// <summary>No attempt to reach the owner of a shard succeeded before the request's deadline.</summary>
/// <param name="message">The shard, the deadline, the number of attempts and the last reason.</param>
/// <param name="inner">The last attempt's exception, or null if there was none.</param>
public sealed class ShardDeadlineException(string message, Exception? inner) : HttpRequestException(message, inner);
