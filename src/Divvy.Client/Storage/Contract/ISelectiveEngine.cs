namespace Divvy.Client.Storage;

/// <summary>An engine that can also read less than all values of a range. Other engines read them all, and the owner
/// discards the rest.</summary>
internal interface ISelectiveEngine : IPartEngine
{
    /// <summary>Lists the keys that have a value with a name, in the order of their hashes. It returns more than
    /// <paramref name="count"/> only to include all keys with the last hash, and it omits the values' bytes.</summary>
    ValueTask<StatePage> ListAsync(
        ShardClaim claim, string name, ulong firstHash, int count, CancellationToken cancellationToken);
}
