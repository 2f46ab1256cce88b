namespace Divvy.Core.HotKeys;

/// <summary>A key that is hot.</summary>
/// <param name="Key">The key.</param>
/// <param name="Hash">Its hash.</param>
/// <param name="Shard">The shard it belongs to.</param>
/// <param name="Share">Its share of the shard's requests, 0 to 1.</param>
/// <param name="PerSecond">Its requests per second.</param>
/// <param name="Reason">Why the key is hot or, during the hold time after it has cooled, why it was.</param>
public sealed record HotKeyVerdict(
    string Key, ulong Hash, string Shard, double Share, double PerSecond, string Reason);
