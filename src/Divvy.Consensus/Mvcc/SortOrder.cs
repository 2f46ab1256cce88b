namespace Divvy.Consensus.Mvcc;

/// <summary>etcd's numbers.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum SortOrder
{
    None,
    Ascend,
    Descend,
}
