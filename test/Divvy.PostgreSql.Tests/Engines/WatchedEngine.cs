using System.Collections.Concurrent;
using Divvy.Client.Storage;

namespace Divvy.PostgreSql.Tests.Engines;

/// <summary>Records what is read from an engine, and lets a test delay or fail its calls.</summary>
internal sealed class WatchedEngine(IStateEngine inner) : IStateEngine
{
    private int scanned;

    public ConcurrentQueue<string> ReadKeys { get; } = [];

    /// <summary>The values that scans have returned.</summary>
    public int Scanned => scanned;

    public Func<Task> BeforeRead { get; set; } = () => Task.CompletedTask;

    public Func<Task> BeforeCommit { get; set; } = () => Task.CompletedTask;

    public void Reset()
    {
        ReadKeys.Clear();
        scanned = 0;
    }

    public ValueTask<WriteStamp> ClaimAsync(ShardClaim claim, long sequence, CancellationToken cancellationToken) =>
        inner.ClaimAsync(claim, sequence, cancellationToken);

    public async ValueTask<bool> CommitAsync(ShardClaim claim, StateBatch batch, CancellationToken cancellationToken)
    {
        await BeforeCommit();
        return await inner.CommitAsync(claim, batch, cancellationToken);
    }

    public async ValueTask<StatePage> ReadAsync(ShardClaim claim, IReadOnlyList<string> keys, CancellationToken cancellationToken)
    {
        await BeforeRead();
        foreach (var key in keys)
            ReadKeys.Enqueue(key);
        return await inner.ReadAsync(claim, keys, cancellationToken);
    }

    public async ValueTask<StatePage> ScanAsync(ShardClaim claim, string from, CancellationToken cancellationToken)
    {
        var page = await inner.ScanAsync(claim, from, cancellationToken);
        Interlocked.Add(ref scanned, page.Entries.Count);
        return page;
    }

    public ValueTask<StatePage> FindDueAsync(ShardClaim claim, long afterMs, long untilMs, string from, CancellationToken cancellationToken) =>
        inner.FindDueAsync(claim, afterMs, untilMs, from, cancellationToken);
}
