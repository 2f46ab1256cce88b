namespace Divvy.Client.Storage;

/// <summary>An engine that can read less than all values of a key or a range. Other engines read them all, and the
/// owner discards the rest. The rules of <see cref="IStateEngine"/> apply.</summary>
internal interface ISelectiveEngine
{
    /// <summary>Reads keys without the pages of their collections, and single pages (<see cref="KeyCache.PartOf"/>).
    /// </summary>
    ValueTask<StatePage> ReadPartsAsync(
        ShardClaim claim, IReadOnlyList<StateKey> parts, CancellationToken cancellationToken);

    /// <summary>Lists the keys that have a value with a name, in the order of their hashes. It returns more than
    /// <paramref name="count"/> only to include all keys with the last hash, and it omits the values' bytes.</summary>
    ValueTask<StatePage> ListAsync(
        ShardClaim claim, string name, ulong firstHash, int count, CancellationToken cancellationToken);
}
