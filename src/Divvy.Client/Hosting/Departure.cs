namespace Divvy.Client.Hosting;

/// <summary>What the requests inside one shard are told when it leaves (R29). Thread-safe.</summary>
/// <remarks>Callbacks on the tokens are the application's, so they run elsewhere: they must not hold up the stream that
/// brings the roles.</remarks>
/// <param name="grace">How long requests may go on.</param>
/// <param name="time">The clock.</param>
/// <param name="ended">Called when no request that knows this object counts any more.</param>
internal sealed class Departure(TimeSpan grace, TimeProvider time, Action<Departure> ended)
{
    /// <summary>How long a request that was cancelled may take to end before the shard goes without it.</summary>
    public static readonly TimeSpan Unwinding = TimeSpan.FromMilliseconds(250);

    private readonly Lock gate = new();
    private readonly CancellationTokenSource overdue = new();
    private readonly CancellationTokenSource evicted = new();
    private volatile CancellationTokenSource leaving = new();
    private volatile Tuple<long, CancellationToken>? linked;
    private ITimer? timer;

    /// <summary>Cancelled when the shard is asked to leave.</summary>
    public CancellationToken Leaving => leaving.Token;

    /// <summary>The grace period is over.</summary>
    public bool IsOverdue => overdue.IsCancellationRequested;

    /// <summary>Cancelled when requests that are still inside stop counting.</summary>
    public CancellationToken Evicted => evicted.Token;

    /// <summary>Cancelled with the shard's tenure, and when the grace period is over.</summary>
    public CancellationToken OverdueOr(Tenures tenures, long tenure)
    {
        if (linked is not { } known || known.Item1 != tenure)
            linked = known = new(tenure, tenures.Link(tenure, overdue.Token));
        return known.Item2;
    }

    /// <summary>The shard is leaving. Only the first call counts.</summary>
    public void Begin()
    {
        lock (gate)
        {
            if (timer is not null)
                return;
            _ = leaving.CancelSafelyAsync();
            ITimer? own = null;
            timer = own = time.CreateTimer(_ => OnTimer(() => own), null, grace, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>The shard stays. False: it is too late for the requests inside.</summary>
    public bool TryCallOff()
    {
        lock (gate)
        {
            if (timer is not null && !IsOverdue)
            {
                timer.Dispose();
                (timer, leaving) = (null, new());
            }
            return !IsOverdue;
        }
    }

    private void OnTimer(Func<ITimer?> fired)
    {
        lock (gate)
        {
            if (timer is null || timer != fired())
                return;
            if (!IsOverdue)
            {
                _ = overdue.CancelSafelyAsync();
                timer.Change(Unwinding, Timeout.InfiniteTimeSpan);
                return;
            }
            timer.Dispose();
        }
        ended(this);
        _ = evicted.CancelSafelyAsync();
    }
}
