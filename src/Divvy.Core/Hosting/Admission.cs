using Divvy.Core.Identity;

namespace Divvy.Core.Hosting;

/// <summary>The admission of one request to a shard. Thread-safe. <see cref="Leave"/> must be called exactly
/// once.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Admission
{
    private readonly ShardGate? gate;
    private readonly GateOpening? opening;

    internal Admission(ShardGate gate, GateOpening opening)
    {
        this.gate = gate;
        this.opening = opening;
    }

    /// <summary>The fencing token of whatever the request writes.</summary>
    public Generation Generation => opening?.Generation ?? default;

    /// <summary>The record revision the shard is owned by.</summary>
    public Revision Revision => opening?.Revision ?? default;

    /// <summary>The tenure whose token ends with the ownership.</summary>
    public long Tenure => opening?.Tenure ?? 0;

    /// <summary>Whether the response may still be sent (R19): the shard was not lost while the request ran.</summary>
    public bool MayRelease(long nowMs) => opening is not null && opening.Covers(nowMs);

    /// <summary>Records that the response was sent. If it returns true, this was the last request of a closed shard:
    /// call <see cref="HostMachine.RequestsLeft"/>.</summary>
    public bool Leave() => gate is not null && gate.Leave();
}
