namespace Divvy.Consensus.Mvcc;

/// <summary>etcd's numbers.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum CompareTarget
{
    Version,
    CreateRevision,
    ModRevision,
    Value,
    Lease,
}
