namespace Divvy.Core.Streams;

/// <summary>An action that a <see cref="LeaseMachine"/> requests.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record LeaseAction
{
    private LeaseAction()
    {
    }

    /// <summary>Read all leases and heartbeats, then call <see cref="LeaseMachine.See"/> or
    /// <see cref="LeaseMachine.ReadFailed"/>.</summary>
    public sealed record ReadTable : LeaseAction;

    /// <summary>Read one lease, then call <see cref="LeaseMachine.SeeRow"/> or
    /// <see cref="LeaseMachine.RowReadFailed"/>.</summary>
    public sealed record ReadLease(string Key) : LeaseAction;

    /// <summary>Write this worker's heartbeat.</summary>
    public sealed record Beat(long Count, bool IsLeaving) : LeaseAction;

    /// <summary>Make a conditional write, then call <see cref="LeaseMachine.Completed"/>.</summary>
    public sealed record Write(LeaseWrite Change) : LeaseAction;

    /// <summary>The holder has the lease from now on.</summary>
    /// <param name="Row">The row as it was taken.</param>
    /// <param name="Term">Identifies this lease term in calls to the machine.</param>
    public sealed record Grant(StreamLease Row, long Term) : LeaseAction
    {
        /// <summary>Whether the last holder has crashed.</summary>
        internal bool FollowsCrash { get; init; }
    }

    /// <summary>Let the holder finish, then call <see cref="LeaseMachine.Yielded"/>.</summary>
    public sealed record Yield(string Key, long Term) : LeaseAction;

    /// <summary>The holder has lost the lease, and its writes are rejected.</summary>
    public sealed record Lose(string Key, long Term, string Reason) : LeaseAction;

    /// <summary>The lease term ended normally: handed off, released or finished.</summary>
    public sealed record End(string Key, long Term) : LeaseAction;
}
