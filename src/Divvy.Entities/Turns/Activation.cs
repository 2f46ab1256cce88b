using Divvy.Client.Storage;

namespace Divvy.Entities;

/// <summary>An entity that is in memory: its queue of turns, and its object. Guarded by its own monitor.</summary>
internal sealed class Activation(string type, string key)
{
    /// <summary>Objects to dispose, each with the turns that were running when it was retired.</summary>
    private Queue<(Resident Resident, Ticket[] Users)>? retired;

    private int counted;

    public (string Type, string Key) Id => (type, key);

    public TurnQueue<Ticket> Queue { get; } = new();

    public Resident? Resident { get; private set; }

    /// <summary>All that its turns have written or seen is stored when this batch is. Only running turns use it.
    /// </summary>
    public WriteBatch? Pending { get; set; }

    /// <summary>What it has written since it last waited for the store.</summary>
    public int PendingBytes { get; set; }

    /// <summary>How long its last method has run.</summary>
    public TimeSpan LastDuration { get; set; }

    /// <summary>Whether a call has caused its last method, and not a message or timer.</summary>
    public bool LastWasCall { get; set; }

    /// <summary>How many messages and timers wait in its queue or are running.</summary>
    public int BackgroundTurns { get; set; }

    /// <summary>A read has passed the mark of an interrupted turn, so its object does not show that there is none.
    /// </summary>
    public bool MayHaveBegunMark { get; set; }

    /// <summary>The shard's count of operators' writes when the mark was last looked for. An import can bring one.
    /// </summary>
    public int SeenOperatorWrites { get; set; }

    public int IdleTicks { get; set; }

    /// <summary>None of its turns has ended yet.</summary>
    public bool IsNew { get; set; } = true;

    /// <summary>One of its turns has asked to keep it in memory.</summary>
    public bool IsKept { get; set; }

    /// <summary>It is no longer the entity's activation.</summary>
    public bool IsEvicted { get; set; }

    /// <summary>The next turn creates the object again from the stored state.</summary>
    public void Retire()
    {
        if (Resident is not null)
            Discard(Resident);
        Resident = null;
    }

    /// <summary>Gives the object to a turn that must not share it; null: other turns may be using it.</summary>
    public Resident? Lend()
    {
        if (Queue.Running.Count > 1)
            return null;
        var lent = Resident;
        Resident = null;
        return lent;
    }

    /// <summary>Takes an object that a turn has created or borrowed. One that is not current is only disposed.
    /// </summary>
    public void Adopt(Resident resident, bool isCurrent)
    {
        if (isCurrent && Resident is null)
            Resident = resident;
        else
            Discard(resident);
    }

    /// <summary>The objects that no turn can use any longer. A busy entity may never be without a turn.</summary>
    public List<Resident>? TakeRetired()
    {
        List<Resident>? unused = null;
        while (retired?.Count > 0 && !retired.Peek().Users.Any(Queue.Running.Contains))
            (unused ??= []).Add(retired.Dequeue().Resident);
        return unused;
    }

    /// <summary>By how much its memory has changed since the last call.</summary>
    public int Recount()
    {
        var before = counted;
        return (counted = Resident?.Size ?? 0) - before;
    }

    private void Discard(Resident resident)
    {
        if (resident.IsDisposable)
            (retired ??= []).Enqueue((resident, [.. Queue.Running]));
    }
}
