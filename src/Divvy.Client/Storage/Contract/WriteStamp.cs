namespace Divvy.Client.Storage;

/// <summary>Identifies the last claim or batch that an <see cref="IStateEngine"/> accepted for a shard. The default
/// means that there was none.</summary>
/// <param name="Generation">The generation of its writer.</param>
/// <param name="Sequence">A number that increases within a generation.</param>
public readonly record struct WriteStamp(long Generation, long Sequence)
{
    /// <summary>Whether this is the same stamp or a later one of the same owner.</summary>
    internal bool Includes(WriteStamp other) => Generation == other.Generation && Sequence >= other.Sequence;
}
