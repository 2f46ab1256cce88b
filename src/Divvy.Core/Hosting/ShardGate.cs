namespace Divvy.Core.Hosting;

/// <summary>The gate of one shard on the request path: lets requests in while the shard is owned and counts those
/// inside.</summary>
/// <remarks>
/// The machine is guarded by its shell's lock; requests are too many for that. So the machine publishes its verdict
/// here, and a request needs one increment and two reads. The only race is a gate that closes while a request enters.
/// Both sides go through a full fence (Interlocked): the request counts itself in and then looks at the gate, the
/// machine closes the gate and then looks at the count. One of the two sees the other, whichever is first. Thread-safe
/// but for the internal members, which the machine calls under its shell's lock.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ShardGate
{
    private const long Frozen = 1;

    private GateOpening? opening;
    private int inFlight;

    /// <summary><see cref="LastStamp"/>, shifted by one bit for <see cref="Frozen"/>, so that both change together.
    /// </summary>
    private long stamp = Frozen;

    /// <summary>Requests inside.</summary>
    public int InFlight => Volatile.Read(ref inFlight);

    /// <summary>Whether requests are let in, deadlines apart.</summary>
    public bool IsOpen => Volatile.Read(ref opening) is not null;

    /// <summary>Lets a request in, if the shard is owned and the session has time. When not, ask <see
    /// cref="HostMachine.Admit"/>, which knows what else can be done with it.</summary>
    public bool TryEnter(long nowMs, out Admission admission)
    {
        Interlocked.Increment(ref inFlight);
        var opening = Volatile.Read(ref this.opening);
        if (opening is not null && opening.Covers(nowMs))
        {
            admission = new Admission(this, opening);
            return true;
        }

        Interlocked.Decrement(ref inFlight);
        admission = default;
        return false;
    }

    /// <summary>The stamp for a request that a handler inside sends to another shard (R28): the newest time so far
    /// while the gate is open. It does not change while the gate is closed.</summary>
    /// <param name="clockMs">The time on a clock that all instances share roughly.</param>
    public long Stamp(long clockMs)
    {
        while (true)
        {
            var seen = Volatile.Read(ref stamp);
            if ((seen & Frozen) != 0 || seen >> 1 >= clockMs)
            {
                return seen >> 1;
            }

            Interlocked.CompareExchange(ref stamp, clockMs << 1, seen);
        }
    }

    /// <summary>No request that a handler inside has sent has a later stamp.</summary>
    internal long LastStamp => Volatile.Read(ref stamp) >> 1;

    internal void Open(GateOpening opening)
    {
        Interlocked.And(ref stamp, ~Frozen);
        Interlocked.Exchange(ref this.opening, opening);
    }

    internal void Close()
    {
        Interlocked.Or(ref stamp, Frozen);
        Interlocked.Exchange(ref opening, null);
    }

    /// <summary>Lets a nested request in although the door is closed, beside the request it was sent by
    /// (R13).</summary>
    internal Admission EnterNested(GateOpening opening)
    {
        Interlocked.Increment(ref inFlight);
        return new Admission(this, opening);
    }

    internal bool Leave() => Interlocked.Decrement(ref inFlight) == 0 && Volatile.Read(ref opening) is null;
}
