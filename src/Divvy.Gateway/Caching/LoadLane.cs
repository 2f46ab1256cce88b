namespace Divvy.Gateway.Caching;

/// <summary>The loads of one id: one under way and one that waits for its turn. Guarded by itself.</summary>
internal sealed class LoadLane<TValue>
    where TValue : class
{
    public PendingLoad<TValue>? Running { get; set; }

    /// <summary>When <see cref="Running"/> began.</summary>
    public long Since { get; set; }

    /// <summary>Begins when <see cref="Running"/> ends, and so after whoever waits for it came.</summary>
    public PendingLoad<TValue>? Next { get; set; }

    /// <summary>The lane has been taken down; another one may stand in its place.</summary>
    public bool IsClosed { get; set; }
}

/// <summary>One load and those who wait for it.</summary>
internal sealed class PendingLoad<TValue>(Func<CancellationToken, Task<LoadedValue<TValue>>> load)
    where TValue : class
{
    private readonly TaskCompletionSource<LoadedValue<TValue>> end =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly CancellationTokenSource abandoned = new();

    /// <summary>How many readers wait for it. Guarded by its lane.</summary>
    public int Readers { get; set; }

    /// <summary>When it began: readers who see the same may wait for it.</summary>
    public FenceMark Mark { get; set; }

    /// <summary>Who is asked.</summary>
    public OwnerMark Owner { get; set; }

    /// <summary>Whether what it brought is good for readers who came after it had begun. Known when it ends.</summary>
    public bool IsForLate { get; set; }

    public Task<LoadedValue<TValue>> End => end.Task;

    public async Task<LoadedValue<TValue>> RunAsync()
    {
        try
        {
            return await load(abandoned.Token).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            // Whoever waits has to hear of it, whatever it is.
            return new LoadedValue<TValue>(null, 0, TimeSpan.Zero) { Failure = failure };
        }
    }

    /// <summary>Whether it sends this reader's request.</summary>
    public bool IsOf(Delegate reader) => ReferenceEquals(load, reader);

    public void Cancel() => abandoned.CancelSafely();

    public void Complete(LoadedValue<TValue> loaded) => end.SetResult(loaded);
}
