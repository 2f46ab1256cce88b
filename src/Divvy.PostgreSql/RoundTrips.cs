using System.Data;
using Divvy.Client.Storage;
using Divvy.PostgreSql.Connections;
using Npgsql;

namespace Divvy.PostgreSql;

/// <summary>Runs requests on a few connections. Those that arrive while the connections are busy share the next round
/// trip. Thread-safe.</summary>
/// <remarks>A lane keeps its connection while there is work, because each one from the pool must be checked first.
/// It returns it regularly, so that it cannot starve the application. Lanes run outside their callers' context, and so
/// join no ambient transaction.</remarks>
internal sealed class RoundTrips<TRequest, TResult>(Database database, IRoundTrip<TRequest, TResult> trip, int maxLanes)
{
    private static readonly TimeSpan lease = TimeSpan.FromMilliseconds(500);

    /// <summary>A statement costs far more than one more request in it, so writes wait this long for one in flight.
    /// </summary>
    private static readonly TimeSpan joinWithin = TimeSpan.FromMilliseconds(20);

    private readonly Lock gate = new();
    private readonly Queue<Pending> queue = [];
    private readonly StatementTimeout timeout = new();

    /// <summary>Lanes that have a connection and wait for work, the latest last.</summary>
    private readonly List<TaskCompletionSource> idle = [];

    private int lanes;

    /// <summary>The statements in flight, and when the last was sent.</summary>
    private (int Count, long Since) inFlight;

    /// <summary>Cancelling stops the wait. A request that was not sent yet is then dropped.</summary>
    /// <exception cref="ShardStoreException">The request has failed.</exception>
    public Task<TResult> RunAsync(TRequest request, CancellationToken cancellationToken)
    {
        var pending = new Pending(request, cancellationToken);
        lock (gate)
        {
            queue.Enqueue(pending);
            // The lane that was called for an earlier request takes this one too.
            if (trip.Writes && inFlight.Count > 0
                ? TimeProvider.System.GetElapsedTime(inFlight.Since) > joinWithin
                : queue.Count == 1)
                CallLane();
        }

        return pending.Task.WaitAsync(cancellationToken);
    }

    private static void Fail(IEnumerable<Pending> requests, ShardStoreException failure)
    {
        foreach (var pending in requests)
            pending.SetException(new ShardStoreException(failure.Failure, failure.Message, failure.InnerException));
    }

    /// <summary>Call it under the lock. If all lanes are busy, the first to finish takes the requests.</summary>
    private void CallLane()
    {
        if (idle is [.., var last])
        {
            idle.RemoveAt(idle.Count - 1);
            last.SetResult();
        }
        else if (lanes < maxLanes)
        {
            lanes++;
            ThreadPool.UnsafeQueueUserWorkItem(static self => _ = self.RunLaneAsync(), this, preferLocal: false);
        }
    }

    private async Task RunLaneAsync()
    {
        while (KeepLane())
        {
            try
            {
                var connection = await database.OpenAsync().ConfigureAwait(false);
                if (await ServeAsync(connection).ConfigureAwait(false) is { } failed)
                    _ = ConnectionCheck.DisposeAfterAsync(connection, failed);
                else
                    await database.ReturnAsync(connection).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                // Nothing of these was sent. Their callers retry.
                Pending[] waiting;
                lock (gate)
                {
                    waiting = [.. queue];
                    queue.Clear();
                }

                Fail(waiting, Failures.Of(failure, isWriteSent: false));
            }
        }
    }

    private bool KeepLane()
    {
        lock (gate)
        {
            lanes -= queue.Count == 0 ? 1 : 0;
            return queue.Count > 0;
        }
    }

    /// <summary>Returns the statement that has failed, which can still be running; null: none has.</summary>
    private async Task<Task?> ServeAsync(NpgsqlConnection connection)
    {
        var expired = Task.Delay(lease);
        do
        {
            if (Take(out var wake) is [_, ..] group)
            {
                var failed = await SendAsync(connection, group).ConfigureAwait(false);
                // The shards that were just confirmed have their next batches ready, which can join the next statement.
                if (trip.Writes)
                {
                    await Task.Yield();
                    await WriteGathering.WaitAsync(TimeProvider.System).ConfigureAwait(false);
                }

                lock (gate)
                    inFlight.Count--;
                if (failed is not null)
                    return failed;
                continue;
            }

            await Task.WhenAny(wake!.Task, expired).ConfigureAwait(false);
            lock (gate)
                idle.Remove(wake);
        }
        while (!expired.IsCompleted);
        return null;
    }

    /// <summary>The next requests. If there are none, the lane is idle until <paramref name="wake"/> completes.
    /// </summary>
    private List<Pending> Take(out TaskCompletionSource? wake)
    {
        var (group, requests) = (new List<Pending>(), new List<TRequest>());
        lock (gate)
        {
            while (queue.TryPeek(out var next))
            {
                if (!next.Token.IsCancellationRequested)
                {
                    if (requests.Count > 0 && !trip.CanJoin(requests, next.Request))
                        break;
                    group.Add(next);
                    requests.Add(next.Request);
                }

                queue.Dequeue();
            }

            wake = null;
            if (group.Count == 0)
                idle.Add(wake = new(TaskCreationOptions.RunContinuationsAsynchronously));
            else
                inFlight = (inFlight.Count + 1, TimeProvider.System.GetTimestamp());
            if (queue.Count > 0)
                CallLane();
            return group;
        }
    }

    /// <summary>Returns the last statement that has failed, after which the connection should not be used again; null:
    /// all has succeeded.</summary>
    private async Task<Task?> SendAsync(NpgsqlConnection connection, List<Pending> group)
    {
        var start = TimeProvider.System.GetTimestamp();
        var statement = trip.RunAsync(connection, group.ConvertAll(one => one.Request));
        ShardStoreException failure;
        try
        {
            var results = await statement.WaitAsync(timeout.Current).ConfigureAwait(false);
            timeout.NoteDuration(TimeProvider.System.GetElapsedTime(start));
            for (var index = 0; index < group.Count; index++)
                group[index].SetResult(results[index]);
            return null;
        }
        catch (Exception cause)
        {
            if (cause is TimeoutException)
                timeout.NoteTimeout();
            var isOfFormerUser = database.TryReplaceUser(connection, cause);
            failure = isOfFormerUser ? Failures.FormerUser(cause) : Failures.Of(cause, trip.Writes);
            database.Observe(cause);
        }

        if (group.Count == 1 || connection.State != ConnectionState.Open
            || failure.Failure is ShardStoreFailure.Unavailable or ShardStoreFailure.OutcomeUnknown)
        {
            Fail(group, failure);
            return statement;
        }

        // One of them may be the cause. If the connection breaks meanwhile, the rest count as in doubt.
        Task last = statement;
        foreach (var one in group)
        {
            if (last.IsCompleted)
                last = await SendAsync(connection, [one]).ConfigureAwait(false) ?? last;
            else
                Fail([one], Failures.Of(new TimeoutException(), isWriteSent: false));
        }

        return last;
    }

    private sealed class Pending(TRequest request, CancellationToken token)
        : TaskCompletionSource<TResult>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public TRequest Request => request;

        public CancellationToken Token => token;
    }
}
