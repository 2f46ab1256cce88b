namespace Divvy.Store.Replication;

/// <summary>The cluster does not accept this process as the member that its data directory names.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MemberRejectedException(string message) : IOException(message)
{
    /// <summary>True: another process is this member. False: the directory's log is not the cluster's.</summary>
    public bool IsClone { get; init; }

    /// <summary>The member is no longer part of the cluster.</summary>
    internal bool IsRemoved { get; init; }

    /// <summary>What to do; null: replace the member.</summary>
    internal string? Remedy { get; init; }
}
