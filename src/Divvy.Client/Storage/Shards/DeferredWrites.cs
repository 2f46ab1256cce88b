namespace Divvy.Client.Storage;

/// <summary>Transactions that only clean up. They wait for the shard's next batch, which saves them a commit of their
/// own. Guarded by the shard's lock.</summary>
internal sealed class DeferredWrites(OpenShard shard)
{
    /// <summary>So many do not wait any longer. It is below the work that the scheduler runs for one entity at once.
    /// </summary>
    public const int MaxCount = 8;

    private readonly List<(string Key, ContextCallback Write, ExecutionContext? Context)> all = [];

    public int Count => all.Count;

    public bool Concern(string key)
    {
        foreach (var write in all)
        {
            if (write.Key == key)
                return true;
        }

        return false;
    }

    /// <summary>Returns the batch that the transaction depends on, once it has run.</summary>
    public Task<WriteBatch?> Add(string key, Action<ShardTransaction> body)
    {
        var run = new TaskCompletionSource<WriteBatch?>(TaskCreationOptions.RunContinuationsAsynchronously);
        // The request that sends the batch can have its own spelling of a key, which must not apply here.
        all.Add((key, Write, ExecutionContext.Capture()));
        return run.Task;

        void Write(object? state)
        {
            try
            {
                run.SetResult(shard.Write(key, body));
            }
            catch (Exception failure)
            {
                run.SetException(failure);
            }
        }
    }

    /// <summary>Queues their changes. They fail if the shard has left.</summary>
    public void Run()
    {
        foreach (var (_, write, context) in all)
        {
            if (context is null)
                write(null);
            else
                ExecutionContext.Run(context, write, null);
        }

        all.Clear();
    }
}
