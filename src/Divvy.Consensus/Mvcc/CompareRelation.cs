namespace Divvy.Consensus.Mvcc;

/// <summary>etcd's numbers.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum CompareRelation
{
    Equal,
    Greater,
    Less,
    NotEqual,
}
