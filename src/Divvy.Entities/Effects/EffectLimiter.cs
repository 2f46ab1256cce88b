namespace Divvy.Entities.Effects;

/// <summary>Limits the attempts of one class of effects that all shards of an instance run at once. Waiters get their
/// places in order. Thread-safe.</summary>
/// <param name="limit">The limit of the whole namespace.</param>
/// <param name="instances">Returns how many instances share it.</param>
internal sealed class EffectLimiter(int limit, Func<int> instances)
{
    private readonly Lock gate = new();
    private readonly LinkedList<TaskCompletionSource<bool>> waiting = [];
    private int taken;

    /// <summary>Waits for a place, which must be given back with <see cref="Leave"/>. False: it was cancelled, and
    /// has no place.</summary>
    public async Task<bool> EnterAsync(CancellationToken cancellationToken)
    {
        var admitted = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        LinkedListNode<TaskCompletionSource<bool>> waiter;
        lock (gate)
            waiter = waiting.AddLast(admitted);
        Admit();
        using var registration = cancellationToken.UnsafeRegister(_ => Withdraw(waiter), null);
        return await admitted.Task.ConfigureAwait(false);
    }

    public void Leave()
    {
        lock (gate)
            taken--;
        Admit();
    }

    /// <summary>Gives out the free places. There are more of them when an instance has left.</summary>
    public void Admit()
    {
        var share = Math.Max(1, limit / Math.Max(1, instances()));
        lock (gate)
        {
            for (; taken < share && waiting.First is { } next; taken++)
            {
                waiting.Remove(next);
                next.Value.SetResult(true);
            }
        }
    }

    private void Withdraw(LinkedListNode<TaskCompletionSource<bool>> waiter)
    {
        lock (gate)
        {
            if (waiter.Value.TrySetResult(false))
                waiting.Remove(waiter);
        }
    }
}
