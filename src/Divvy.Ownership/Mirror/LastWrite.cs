using Divvy.Client.Etcd;

namespace Divvy.Ownership.Mirror;

/// <summary>The newest write of values that a server has made. Values are not watched, so only this shows that the
/// store has lost some (D9).</summary>
/// <param name="Key">The stamp of the shard that it was for.</param>
/// <param name="Revision">Its revision.</param>
internal sealed record LastWrite(string Key, long Revision)
{
    /// <summary>Holds unless the store has lost the write, or the stamp was deleted.</summary>
    public EtcdCompare IsKept => EtcdCompare.ModRevision(Key).Greater(Revision - 1);

    /// <summary>Whether a later, linearizable read of the key shows that the store has gone back.</summary>
    /// <param name="found">The key; null: it is missing, as after a split or the deletion of its namespace.</param>
    /// <param name="storeRevision">The revision of that read.</param>
    public bool IsLost(Kv? found, long storeRevision) => (found?.ModRevision ?? storeRevision) < Revision;
}
