using Divvy.Core.Identity;
using Divvy.Core.Keys;

namespace Divvy.Client.CacheLeases;

/// <summary>Lends copies of answers to gateways and takes them back before what they say is changed.
/// Thread-safe.</summary>
/// <remarks>
/// <para>Promise: while a write to a key runs, and after it, no gateway answers with a copy from before (R26). A write
/// first marks its key, then takes back the copies of it, and runs when every gateway that keeps one has said that it
/// is gone, or cannot use it any more. A read notes its copy first and looks at the mark then. So either the write sees
/// the copy, or the read sees the write and grants none.</para>
/// <para>A gateway may use what it keeps only while it hears of the owner, and never longer than the owner's session
/// is believed (R18): whoever owns the shard after a failure has nobody to ask. An owner that gives a shard away, or
/// ends its session early, takes all copies back before it says so.</para>
/// <para>Where no gateway asks for news, a write costs two atomic additions, and a read nothing.</para>
/// </remarks>
/// <param name="nowMs">The host's clock.</param>
/// <param name="readSession">The host's session, and until when it is believed.</param>
/// <param name="time">The clock for waiting.</param>
/// <param name="dice">The random source for tokens.</param>
internal sealed class CacheLeaseCoordinator(
    Func<long> nowMs, Func<(SessionId Id, long DeadlineMs)> readSession, TimeProvider time, Random dice)
{
    /// <summary>How long a gateway may be silent. A write waits no longer for one that is frozen.</summary>
    public const long LeaseMs = 1_000;

    /// <summary>How long a gateway that asks waits for news.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(LeaseMs / 4);

    private const int MaxCopies = 100_000;

    private readonly CacheLeaseRegistry ledger = new(MaxCopies, LeaseMs);
    private readonly WriteMarks marks = new();
    private readonly Lock gate = new();
    private volatile bool hasHolders;

    /// <summary>Whether any gateway keeps copies.</summary>
    public bool HasHolders => hasHolders;

    /// <summary>Lets a gateway keep the answer to a read that is about to run.</summary>
    /// <param name="holder">The gateway.</param>
    /// <param name="shard">The key's shard.</param>
    /// <param name="key">The key's hash.</param>
    /// <param name="told">The same as the gateway knows it.</param>
    /// <param name="forMs">How long it would keep the answer.</param>
    /// <returns>The token for the answer; 0: it must not.</returns>
    public long Grant(string holder, ShardId shard, ulong key, ulong told, long forMs)
    {
        long token;
        lock (gate)
            token = ledger.Grant(holder, shard, key, told, forMs, nowMs());
        Interlocked.MemoryBarrier();
        return marks.IsWriting(key) || marks.IsWriting(KeyHash.Of(shard.Value)) ? 0 : token;
    }

    /// <summary>Completes when a write may run. <see cref="EndWrite"/> must follow.</summary>
    /// <param name="shard">The shard.</param>
    /// <param name="key">The key's hash; null: it may be any of the shard.</param>
    /// <param name="writer">The gateway that sends it, and looks after its own copies; null: none.</param>
    public Task BeginWriteAsync(ShardId shard, ulong? key, string? writer)
    {
        marks.Begin(key ?? KeyHash.Of(shard.Value));
        return !hasHolders ? Task.CompletedTask
            : key is { } one ? TakeBackAsync(one, writer)
            : TakeBackAsync(shard);
    }

    public void EndWrite(ShardId shard, ulong? key) => marks.End(key ?? KeyHash.Of(shard.Value));

    /// <summary>Completes when no gateway uses a copy of the shard any more. Nobody may be inside of it.</summary>
    /// <param name="shard">Null: all shards.</param>
    public Task TakeBackAsync(ShardId? shard) => SettleAsync(now => ledger.TakeBack(shard, now));

    /// <summary>Answers a gateway that asks for news: when there is some, or after a while.</summary>
    /// <param name="id">The gateway.</param>
    /// <param name="token">The token it has; 0: none.</param>
    /// <param name="seen">The last number it has seen under that token.</param>
    /// <param name="cancellationToken">It has gone.</param>
    /// <returns>Null: there are too many gateways.</returns>
    public async Task<CacheLeaseUpdate?> TellAsync(
        string id, long token, long seen, CancellationToken cancellationToken)
    {
        var heard = nowMs();
        var session = readSession().Id;
        CacheLeaseHolder? holder;
        Task recalled;
        lock (gate)
        {
            holder = ledger.Hear(id, token, seen, session, heard, () => dice.NextInt64(1, long.MaxValue));
            if (holder is null)
                return null;
            hasHolders = true;
            holder.Progress.Raise();
            recalled = holder.Token != token || holder.HasRecalls ? Task.CompletedTask : holder.Recalled.Next;
        }
        await recalled.WaitAsync(Patience, time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        var (current, believedMs) = readSession();
        // Compared first: without a session the deadline is long.MinValue, and the difference would overflow.
        var leaseMs = current == holder.Session && believedMs > heard ? Math.Min(believedMs - heard, LeaseMs) : 0;
        lock (gate)
            return new CacheLeaseUpdate(holder.Token, leaseMs, holder.Said, [.. holder.Recalls]);
    }

    private Task TakeBackAsync(ulong key, string? writer) => SettleAsync(now => ledger.TakeBack(key, writer, now));

    private async Task SettleAsync(Func<long, List<PendingInvalidation>> takeBack)
    {
        List<PendingInvalidation> debts;
        lock (gate)
        {
            debts = takeBack(nowMs());
            ledger.ForgetSilent(nowMs());
            hasHolders = ledger.HasHolders;
        }
        foreach (var debt in debts)
        {
            while (true)
            {
                Task progress;
                var now = nowMs();
                lock (gate)
                {
                    if (debt.IsSettled(now))
                        break;
                    progress = debt.Holder.Progress.Next;
                }
                await progress.WaitAsync(TimeSpan.FromMilliseconds(debt.EndMs - now), time)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
