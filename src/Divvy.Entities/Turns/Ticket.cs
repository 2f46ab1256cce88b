namespace Divvy.Entities.Turns;

/// <summary>A turn's place in its entity's queue.</summary>
internal sealed class Ticket(EntityTurn turn)
{
    private const long Abandoned = -1;

    /// <summary>When the method began to run on the turn's own thread, plus one; 0: it does not.</summary>
    private long inlineSince;

    public EntityTurn Turn => turn;

    public EntityMethod? Method { get; set; }

    public Resident? Resident { get; set; }

    /// <summary>Null: it did not have to wait.</summary>
    public TaskCompletionSource? Started { get; set; }

    public void BeginInline(long timestamp) => Volatile.Write(ref inlineSince, timestamp + 1);

    /// <summary>False: the turn was abandoned meanwhile, and no longer has its entity.</summary>
    public bool EndInline() => Interlocked.Exchange(ref inlineSince, 0) != Abandoned;

    /// <summary>Gives up a method that has blocked its thread for too long.</summary>
    public bool TryAbandon(TimeProvider time, TimeSpan limit) =>
        Volatile.Read(ref inlineSince) is > 0 and var since && time.GetElapsedTime(since - 1) > limit
        && Interlocked.CompareExchange(ref inlineSince, Abandoned, since) == since;
}
