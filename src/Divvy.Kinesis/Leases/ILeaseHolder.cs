namespace Divvy.Streams.Leases;

/// <summary>Receives lease events from an <see cref="ILeaseStore"/>. The calls for one lease are sequential: granted,
/// optionally yield, then ended (<see cref="LeaseTerm.Ended"/>).</summary>
public interface ILeaseHolder
{
    /// <summary>The lease was acquired: start at its checkpoint. Must not block.</summary>
    void Granted(LeaseTerm term);

    /// <summary>The lease is moving to another worker: stop reading, and let the processor finish and checkpoint. The
    /// lease stays held until this returns.</summary>
    /// <param name="term">The lease term that is ending.</param>
    /// <param name="forced">Cancelled when the next owner begins without waiting any longer.</param>
    Task YieldAsync(LeaseTerm term, CancellationToken forced);

    /// <summary>The lease was lost without a handoff: work in progress must stop, and checkpoints are no longer
    /// possible. Must not block. <see cref="LeaseTerm.Ended"/> is already cancelled.</summary>
    void Lost(LeaseTerm term);
}
