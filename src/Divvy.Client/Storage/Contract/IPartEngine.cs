namespace Divvy.Client.Storage;

/// <summary>An engine that can read less than all values of a key. The rules of <see cref="IStateEngine"/> apply.
/// </summary>
internal interface IPartEngine
{
    /// <summary>Reads keys without the values that are loaded alone, and single such values
    /// (<see cref="KeyCache.PartOf"/>).</summary>
    ValueTask<StatePage> ReadPartsAsync(
        ShardClaim claim, IReadOnlyList<StateKey> parts, CancellationToken cancellationToken);
}
