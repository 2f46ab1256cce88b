using System.Collections.Concurrent;

namespace Divvy.Entities;

/// <summary>Estimates the space that idempotency keys take in the whole namespace, so that a busy shard can use what
/// the others leave free. It asks the other owners only while one of its own shards is busy. Thread-safe.</summary>
/// <param name="transport">The namespace.</param>
/// <param name="limit">The space for the namespace's keys.</param>
internal sealed class KeySpace(EntityTransport transport, long limit)
{
    private static readonly TimeSpan countEvery = TimeSpan.FromMilliseconds(900);

    private readonly ConcurrentDictionary<ShardKeySpace, bool> shards = [];
    private long ownBytes;
    private long otherBytes;
    private long countedAt;
    private int isAsking;

    public long Limit => limit;

    /// <summary>What the other instances take is up to a few seconds old.</summary>
    public long Bytes => Interlocked.Read(ref ownBytes) + Interlocked.Read(ref otherBytes);

    /// <summary>Includes a shard from now on, until it is closed.</summary>
    public void Add(ShardKeySpace shard) => shards[shard] = true;

    /// <summary>Counts a change at once, which the next count confirms.</summary>
    public void NoteGrowth(long bytes) => Interlocked.Add(ref ownBytes, bytes);

    /// <summary>What the shards of this instance take.</summary>
    public long CountOwn()
    {
        foreach (var closed in shards.Keys.Where(shard => !shard.IsOpen))
            shards.TryRemove(closed, out _);
        var bytes = shards.Keys.Sum(shard => shard.Bytes);
        Interlocked.Exchange(ref ownBytes, bytes);
        return bytes;
    }

    /// <summary>Each shard calls it once a second.</summary>
    public void Tick()
    {
        var last = Interlocked.Read(ref countedAt);
        if (shards.IsEmpty || transport.Time.GetElapsedTime(last) < countEvery
            || Interlocked.CompareExchange(ref countedAt, transport.Time.GetTimestamp(), last) != last)
            return;
        CountOwn();
        if (!shards.Keys.Any(shard => shard.IsBusy))
            Interlocked.Exchange(ref otherBytes, 0);
        else if (Interlocked.Exchange(ref isAsking, 1) == 0)
            _ = AskOwnersAsync();
    }

    private async Task AskOwnersAsync()
    {
        try
        {
            var replies = await transport.AskOwnersAsync(countsKeys: true).ConfigureAwait(false);
            var all = replies.Sum(reply => reply?.KeyBytes ?? 0);
            Interlocked.Exchange(ref otherBytes, Math.Max(0, all - CountOwn()));
        }
        finally
        {
            Volatile.Write(ref isAsking, 0);
        }
    }
}
