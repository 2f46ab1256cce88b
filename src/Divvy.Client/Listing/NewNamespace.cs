namespace Divvy.Client.Listing;

/// <summary>Settings for creating a listed namespace that does not exist when shards are added.</summary>
/// <param name="SessionTtl">How long an instance can be unresponsive before its shards are reassigned, from 1 second to
/// 1 hour. Null uses the servers' default.</param>
public sealed record NewNamespace(TimeSpan? SessionTtl = null);
