namespace Divvy.Client.Storage;

/// <summary>Values that an <see cref="IStateEngine"/> has read.</summary>
/// <param name="Entries">The values.</param>
/// <param name="Next">Where the next page begins, or empty after the last. In a scan, it starts with a key hash as 16
/// hexadecimal digits.</param>
/// <param name="Stamp">The shard's stamp at the time of the read, or null if the engine cannot tell. It lets the owner
/// detect a read from a replica that lags.</param>
public sealed record StatePage(IReadOnlyList<StateEntry> Entries, string Next, WriteStamp? Stamp);
