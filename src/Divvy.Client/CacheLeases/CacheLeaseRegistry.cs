using System.Runtime.InteropServices;
using Divvy.Core.Identity;

namespace Divvy.Client.CacheLeases;

/// <summary>Which gateways keep copies of which keys' answers. Knows no clock and waits for nobody; guarded by
/// whoever has it.</summary>
/// <param name="limit">The most copies. Beyond them none is granted.</param>
/// <param name="leaseMs">How long a gateway may use its copies without being heard of.</param>
internal sealed class CacheLeaseRegistry(int limit, long leaseMs)
{
    /// <summary>More gateways than this before one instance are not meant to be.</summary>
    private const int MaxHolders = 1_000;

    private readonly Dictionary<string, CacheLeaseHolder> holders = new(StringComparer.Ordinal);
    private readonly Dictionary<ulong, Copy> copies = [];
    private long nextSweepMs;

    public int Count { get; private set; }

    public bool HasHolders => holders.Count > 0;

    /// <summary>A gateway asks for news. One that was silent for too long, or that got its copies in another session,
    /// begins anew: what it has counts for nothing. Null: there are too many.</summary>
    public CacheLeaseHolder? Hear(string id, long token, long seen, SessionId session, long nowMs, Func<long> newToken)
    {
        if (holders.TryGetValue(id, out var holder) && nowMs < holder.LeaseEndMs
            && (holder.Session == session || session.IsNone))
        {
            if (holder.Token == token)
                holder.Saw(seen);
        }
        else
        {
            ForgetSilent(nowMs);
            if (holders.Count >= MaxHolders)
                return null;
            holders[id] = holder = new CacheLeaseHolder(id, newToken(), session);
        }
        holder.LeaseEndMs = nowMs + leaseMs;
        return holder;
    }

    /// <summary>Notes a copy before the answer is made.</summary>
    /// <returns>The token that it is granted under; 0: it is not.</returns>
    public long Grant(string id, ShardId shard, ulong key, ulong told, long forMs, long nowMs)
    {
        if (!holders.TryGetValue(id, out var holder) || nowMs >= holder.LeaseEndMs)
            return 0;
        // A quarter more: clocks differ.
        var end = nowMs + forMs + (forMs / 4);
        for (var copy = copies.GetValueOrDefault(key); copy is not null; copy = copy.Next)
        {
            if (copy.Holder == holder && copy.Told == told)
            {
                copy.EndMs = Math.Max(copy.EndMs, end);
                return holder.Token;
            }
        }
        if (Count >= limit)
            Sweep(nowMs);
        if (Count >= limit)
            return 0;
        ref var first = ref CollectionsMarshal.GetValueRefOrAddDefault(copies, key, out _);
        first = new Copy(holder, shard, told, end, first);
        Count++;
        return holder.Token;
    }

    /// <summary>Takes back the copies of a key, but for those of the gateway that writes it.</summary>
    public List<PendingInvalidation> TakeBack(ulong key, string? writer, long nowMs)
    {
        Recall(key, copy => copy.Holder.Id != writer, nowMs);
        List<PendingInvalidation> debts = [];
        foreach (var holder in holders.Values)
        {
            // Another write may have taken it back a moment ago, and still waits.
            if (holder.Id != writer && holder.Owes(key) is > 0 and var number)
                debts.Add(new PendingInvalidation(holder, number, holder.LeaseEndMs));
        }
        return debts;
    }

    /// <summary>Takes back all copies of a shard, or of all shards.</summary>
    public List<PendingInvalidation> TakeBack(ShardId? shard, long nowMs)
    {
        foreach (var key in copies.Keys.ToList())
            Recall(key, copy => shard is null || copy.Shard == shard, nowMs);
        return
        [
            .. from holder in holders.Values
                where holder.HasRecalls
                select new PendingInvalidation(holder, holder.Said, holder.LeaseEndMs),
        ];
    }

    /// <summary>Forgets the gateways that have stopped to use their copies.</summary>
    public void ForgetSilent(long nowMs)
    {
        foreach (var holder in holders.Values)
        {
            if (nowMs >= holder.LeaseEndMs)
                holders.Remove(holder.Id);
        }
    }

    private void Recall(ulong key, Func<Copy, bool> isMeant, long nowMs)
    {
        if (!copies.Remove(key, out var copy))
            return;
        Copy? left = null;
        for (Copy? next; copy is not null; copy = next)
        {
            next = copy.Next;
            if (!isMeant(copy))
            {
                copy.Next = left;
                left = copy;
                continue;
            }
            Count--;
            if (nowMs >= copy.EndMs || nowMs >= copy.Holder.LeaseEndMs)
                continue;
            copy.Holder.Recall(key, copy.Told);
            copy.Holder.Recalled.Raise();
        }
        if (left is not null)
            copies[key] = left;
    }

    /// <summary>Drops what has run out, once a second at most.</summary>
    private void Sweep(long nowMs)
    {
        if (nowMs < nextSweepMs)
            return;
        nextSweepMs = nowMs + 1_000;
        foreach (var (key, first) in copies.ToList())
        {
            Copy? left = null;
            for (Copy? copy = first, next; copy is not null; copy = next)
            {
                next = copy.Next;
                if (nowMs < copy.EndMs && nowMs < copy.Holder.LeaseEndMs)
                    (copy.Next, left) = (left, copy);
                else
                    Count--;
            }
            if (left is null)
                copies.Remove(key);
            else
                copies[key] = left;
        }
    }

    /// <summary>One gateway's copies of a key's answers.</summary>
    private sealed class Copy(CacheLeaseHolder holder, ShardId shard, ulong told, long endMs, Copy? next)
    {
        public CacheLeaseHolder Holder => holder;

        public ShardId Shard => shard;

        /// <summary>The key as the gateway knows it.</summary>
        public ulong Told => told;

        public long EndMs { get; set; } = endMs;

        public Copy? Next { get; set; } = next;
    }
}
