using Divvy.Rpc.Sharding;

namespace Divvy.Client.Containment;

/// <summary>A host's copy of its namespace's <see cref="CrashRecord"/>. Thread-safe.</summary>
/// <param name="nowMs">The host's monotonic clock.</param>
internal sealed class SuspectIndex(Func<long> nowMs)
{
    private readonly Lock gate = new();

    /// <summary>Suspects that have run to their end here, which the servers do not know yet.</summary>
    private readonly SortedSet<ulong> cleared = [];

    private Dictionary<ulong, Suspect> suspects = [];
    private volatile HashSet<ushort> keyParts = [];
    private long serverOffsetMs;
    private long watchUntilMs;
    private long lastExpiryMs;

    /// <summary>Whether work that the next crash could quarantine again was cleared since the last list.</summary>
    public bool HasUrgentNews { get; private set; }

    public long Version { get; private set; }

    /// <summary>For how long shards that are activated are still watched; 0 or less: they are not.</summary>
    public long WatchLeftMs => Volatile.Read(ref watchUntilMs) - ServerNowMs;

    /// <summary>Whether the last crash has led to a quarantine, or there was none.</summary>
    public bool AreCrashesExplained => Volatile.Read(ref watchUntilMs) == 0;

    public bool IsEmpty => Volatile.Read(ref lastExpiryMs) <= ServerNowMs;

    private long ServerNowMs => nowMs() + Volatile.Read(ref serverOffsetMs);

    /// <summary>False: no work of the key is a suspect.</summary>
    public bool MayHave(string key) => keyParts.Contains(WorkName.KeyPartOf(key));

    /// <summary>Whether the work is a suspect, or in quarantine.</summary>
    public bool Has(WorkName work) => MayHave(work.Key) && (Find(work.Id.Exact) ?? Find(work.Id.Group)) is not null;

    /// <summary>Null: the work is not in quarantine.</summary>
    public QuarantineException? FindQuarantine(WorkName work)
    {
        var untilMs = Math.Max(
            Find(work.Id.Exact)?.QuarantinedUntilMs ?? 0, Find(work.Id.Group)?.QuarantinedUntilMs ?? 0);
        var leftMs = untilMs - ServerNowMs;
        return leftMs <= 0 ? null : new(work, work.IsTransient ? TimeSpan.FromMilliseconds(leftMs) : null);
    }

    /// <summary>A suspect has run to its end.</summary>
    public void Clear(WorkName work)
    {
        lock (gate)
        {
            HasUrgentNews |= Find(work.Id.Exact)?.Quarantines > 0 || Find(work.Id.Group)?.Quarantines > 0;
            cleared.UnionWith([work.Id.Exact, work.Id.Group]);
        }
    }

    public ulong[] ListCleared()
    {
        lock (gate)
        {
            HasUrgentNews = false;
            return [.. cleared];
        }
    }

    public void Apply(SyncCrashesRequest request, SyncCrashesResponse response)
    {
        lock (gate)
        {
            cleared.ExceptWith(request.Cleared);
            Volatile.Write(ref serverOffsetMs, response.NowMs - nowMs());
            // A server can lag behind another, unless it has just judged. Then a lower version is of another store.
            if (response.Record is not { } record || (response.Version < Version && response.JudgedRevision == 0))
                return;
            Version = response.Version;
            suspects = record.Suspects.DistinctBy(suspect => suspect.Id).ToDictionary(suspect => suspect.Id);
            keyParts = [.. suspects.Keys.Select(WorkName.KeyPartOf)];
            Volatile.Write(ref watchUntilMs, record.WatchUntilMs);
            Volatile.Write(ref lastExpiryMs, record.Suspects.Select(one => one.ExpiresMs).DefaultIfEmpty().Max());
        }
    }

    private Suspect? Find(ulong id)
    {
        lock (gate)
        {
            var suspect = cleared.Contains(id) ? null : suspects.GetValueOrDefault(id);
            return suspect?.ExpiresMs > ServerNowMs ? suspect : null;
        }
    }
}
