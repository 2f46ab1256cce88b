using Divvy.Core.Identity;

namespace Divvy.Client.CacheLeases;

/// <summary>A gateway that keeps copies, as its owner knows it. Guarded by the coordinator.</summary>
/// <param name="id">The gateway's word for itself.</param>
/// <param name="token">What it is granted copies under; never used twice.</param>
/// <param name="session">The owner's session that grants them.</param>
internal sealed class CacheLeaseHolder(string id, long token, SessionId session)
{
    private readonly Queue<(long Number, ulong Key, ulong Told)> recalls = [];
    private readonly Dictionary<ulong, long> outstanding = [];

    public string Id => id;

    public long Token => token;

    public SessionId Session => session;

    /// <summary>By then it has stopped to use its copies, unless it is heard of again.</summary>
    public long LeaseEndMs { get; set; }

    /// <summary>The number of the last recall.</summary>
    public long Said { get; private set; }

    /// <summary>Raised when there is something to tell it.</summary>
    public Signal Recalled { get; } = new();

    /// <summary>Raised when it has said what it has seen.</summary>
    public Signal Progress { get; } = new();

    public bool HasRecalls => recalls.Count > 0;

    /// <summary>What it has to forget, in its own words.</summary>
    public IEnumerable<ulong> Recalls => recalls.Select(recall => recall.Told);

    public void Recall(ulong key, ulong told)
    {
        recalls.Enqueue((++Said, key, told));
        outstanding[key] = Said;
    }

    /// <summary>The number of the last recall of a key that it has not seen; 0: there is none.</summary>
    public long Owes(ulong key) => outstanding.GetValueOrDefault(key);

    public bool HasSeen(long number) => recalls.Count == 0 || recalls.Peek().Number > number;

    /// <summary>It has forgotten everything up to this number.</summary>
    public void Saw(long number)
    {
        while (recalls.TryPeek(out var recall) && recall.Number <= number)
        {
            recalls.Dequeue();
            if (outstanding.GetValueOrDefault(recall.Key) == recall.Number)
                outstanding.Remove(recall.Key);
        }
    }
}
