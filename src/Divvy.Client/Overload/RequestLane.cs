namespace Divvy.Client.Routing;

/// <summary>How many requests are under way from this process to one instance, and those that wait for one of them to
/// end. Thread-safe.</summary>
/// <remarks>
/// Each request under way takes a connection, and an instance that falls behind does not catch up by being sent more.
/// So beyond a limit requests wait here, and go in the order in which they came. Only when the line is longer than the
/// instance can work off in a while, the newest goes first: it has the most time left, and those that have waited long
/// would mostly be answered too late.
/// </remarks>
internal sealed class RequestLane(TimeProvider time)
{
    /// <summary>From how long a wait on the newest goes first.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private readonly LinkedList<Waiter> waiting = [];
    private int underWay;

    public int UnderWay => Volatile.Read(ref underWay);

    public int Waiting
    {
        get
        {
            lock (gate)
                return waiting.Count;
        }
    }

    /// <summary>Completes when the request may go; <see cref="Leave"/> ends it.</summary>
    /// <param name="limit">How many may be under way.</param>
    /// <param name="cancellationToken">Ends the waiting.</param>
    public ValueTask EnterAsync(int limit, CancellationToken cancellationToken)
    {
        lock (gate)
        {
            if (underWay < limit)
            {
                underWay++;
                return ValueTask.CompletedTask;
            }
        }
        return new ValueTask(WaitAsync(limit, cancellationToken));
    }

    /// <summary>A request has been answered, or has failed: another one takes its place.</summary>
    public void Leave()
    {
        lock (gate)
        {
            while (waiting.First is { } oldest)
            {
                var next = time.GetElapsedTime(oldest.Value.Since) < Patience ? oldest : waiting.Last!;
                waiting.Remove(next);
                if (next.Value.Turn.TrySetResult())
                    return;
            }
            underWay--;
        }
    }

    private async Task WaitAsync(int limit, CancellationToken cancellationToken)
    {
        var place = new LinkedListNode<Waiter>(new Waiter(
            new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), time.GetTimestamp()));
        lock (gate)
        {
            if (underWay < limit)
            {
                underWay++;
                return;
            }
            waiting.AddLast(place);
        }
        await using var given = cancellationToken.UnsafeRegister(
            (_, token) => GiveUp(place, token), null).ConfigureAwait(false);
        await place.Value.Turn.Task.ConfigureAwait(false);
    }

    private void GiveUp(LinkedListNode<Waiter> place, CancellationToken cancellationToken)
    {
        lock (gate)
        {
            if (place.List is not null && place.Value.Turn.TrySetCanceled(cancellationToken))
                waiting.Remove(place);
        }
    }

    private readonly record struct Waiter(TaskCompletionSource Turn, long Since);
}
