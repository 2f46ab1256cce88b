using Divvy.Client.Storage;

namespace Divvy.Entities;

/// <summary>What the polls for the outcomes of one key share: the notice of its commits, and a few places for their
/// reads. So any number of them cannot fill the entity's queue. Thread-safe, except for <see cref="Users"/>.</summary>
internal sealed class WatchedKey : IDisposable
{
    private const int MaxReads = 16;

    private readonly OpenShard shard;
    private readonly SemaphoreSlim reads;
    private TaskCompletionSource changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public WatchedKey(OpenShard shard, string key, int maxQueuedTurns)
    {
        reads = new(Math.Clamp(maxQueuedTurns / 4, 1, MaxReads));
        this.shard = shard;
        Key = key;
        shard.Watch(new(key, ValueWatchers.AnyData), Wake);
    }

    public string Key { get; }

    public int Users { get; set; }

    /// <summary>Completes when a change of the key's data is stored, or the shard closes.</summary>
    public Task NextChange => Volatile.Read(ref changed).Task;

    /// <summary>False: the token has ended the wait for a place.</summary>
    public async Task<bool> TryBeginReadAsync(CancellationToken cancellation)
    {
        var entered = reads.WaitAsync(cancellation);
        await entered.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return entered.IsCompletedSuccessfully;
    }

    public void EndRead() => reads.Release();

    public void Dispose()
    {
        shard.Unwatch(new(Key, ValueWatchers.AnyData), Wake);
        reads.Dispose();
    }

    private void Wake() =>
        Interlocked.Exchange(ref changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
}
