namespace Divvy.Consensus.State;

/// <summary>Why a cluster rejects part of its work until an operator has looked. The numbers are etcd's.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum AlarmKind
{
    None,

    /// <summary>A member's data outgrew its quota: what needs room is rejected.</summary>
    NoSpace,

    /// <summary>Members hold different data: what would read or change it is rejected.</summary>
    Corrupt,
}
