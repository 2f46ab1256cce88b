namespace Divvy.Client.CacheLeases;

/// <summary>What a gateway is told.</summary>
/// <param name="Token">What it is granted copies under.</param>
/// <param name="LeaseMs">For how long it may use them, from when it asked.</param>
/// <param name="Number">What it says to have seen this.</param>
/// <param name="Recalls">The keys whose copies end.</param>
internal sealed record CacheLeaseUpdate(long Token, long LeaseMs, long Number, ulong[] Recalls);
