namespace Divvy.Client.Storage;

/// <summary>Evicts idle keys from the shards in turn, until their caches fit the budget. Thread-safe.</summary>
internal sealed class CacheTrimmer(CacheBudget budget)
{
    private int isTrimming;
    private int next;

    /// <summary>Returns at once if another thread is trimming.</summary>
    public void Trim(OpenShard[] shards)
    {
        if (!budget.IsExceeded || Interlocked.Exchange(ref isTrimming, 1) == 1)
            return;
        try
        {
            // Two rounds clear every mark of use. What is left after them is in use.
            for (var left = 2L * KeyCache.SweepsPerRound * shards.Length; left > 0 && budget.IsExceeded; left--)
            {
                next = (next + 1) % shards.Length;
                shards[next].Loader!.Sweep();
            }
        }
        finally
        {
            Volatile.Write(ref isTrimming, 0);
        }
    }
}
