namespace Divvy.Consensus.Mvcc;

/// <summary>etcd's numbers.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum SortTarget
{
    Key,
    Version,
    CreateRevision,
    ModRevision,
    Value,
}
