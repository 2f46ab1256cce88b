namespace Divvy.Client.Overload;

/// <summary>The requests that are under way from this process to one instance, and those that wait for one of them to
/// end. Thread-safe.</summary>
/// <remarks>
/// An instance that falls behind does not catch up by being sent more. So beyond a limit (<see cref="AdaptiveLimit"/>)
/// requests wait here, where giving up costs nothing, and go in the order in which they came. Once the oldest has
/// waited a tenth of its deadline, the newest goes first, because it has the most time left; and the oldest are
/// refused as soon as more are ahead of them than the instance answers in the time they have.
/// </remarks>
internal sealed class RequestLane(TimeProvider time)
{
    private readonly Lock gate = new();
    private readonly LinkedList<Waiter> waiting = [];
    private readonly AdaptiveLimit limit = new();
    private readonly Budget retries = new(most: 100, perSecond: 20);

    /// <summary>Callers that come straight back would have this process do nothing but throw. Beyond the budget the
    /// hopeless wait for their deadline.</summary>
    private readonly Budget refusals = new(most: 1_000, perSecond: 200);

    private volatile CancellationTokenSource abandoned = new();
    private int underWay;
    private long? unansweredSinceMs;

    public int UnderWay => Volatile.Read(ref underWay);

    public int Waiting
    {
        get
        {
            lock (gate)
                return waiting.Count;
        }
    }

    /// <summary>Cancelled at the next <see cref="Abandon"/>.</summary>
    public CancellationToken Abandoned => abandoned.Token;

    /// <summary>Waits for a place, at most for the time that the request has left.</summary>
    public ValueTask<LaneTurn> EnterAsync(in LaneRequest request, CancellationToken cancellationToken)
    {
        LinkedListNode<Waiter> place;
        lock (gate)
        {
            var nowMs = time.NowMs();
            unansweredSinceMs ??= nowMs;
            if (underWay < LimitFor(request))
                return new(new LaneTurn(LaneVerdict.Go, request, nowMs, ++underWay));
            place = waiting.AddLast(new Waiter(request, nowMs));
            RefuseHopeless(nowMs);
        }
        return new(WaitAsync(place, cancellationToken));
    }

    /// <summary>An attempt has ended: another one takes its place.</summary>
    public void Leave(in LaneTurn turn, bool isAnswered)
    {
        lock (gate)
        {
            var nowMs = time.NowMs();
            // Of those that go together any may be sent first, so each counts as the first.
            var withFirst = underWay--;
            limit.Note(turn.AtMs, turn.UnderWay, isAnswered, turn.Request.QueueToleranceMs / 2, nowMs);
            if (isAnswered)
                Earn(turn.Request.IsRetry);
            RefuseHopeless(nowMs);
            while (waiting.First is { } oldest)
            {
                var next = oldest.Value.IsPatient(nowMs) ? oldest : waiting.Last!;
                if (underWay >= LimitFor(next.Value.Request))
                    return;
                if (!next.Value.IsPatient(nowMs) && nowMs + limit.ExpectedMs >= next.Value.DueMs)
                {
                    Decide(next, LaneVerdict.Refused, nowMs);
                    continue;
                }
                underWay++;
                Decide(next, LaneVerdict.Go, nowMs, withFirst);
            }
        }
    }

    /// <summary>A request that takes no place is about to be sent.</summary>
    public void NoteAttempt()
    {
        lock (gate)
            unansweredSinceMs ??= time.NowMs();
    }

    /// <summary>Whether a request was sent at least this long ago and none has had a response since. True once per
    /// such request.</summary>
    public bool TakeUnanswered(long ageMs)
    {
        lock (gate)
        {
            if (!(time.NowMs() - unansweredSinceMs >= ageMs))
                return false;
            unansweredSinceMs = null;
            return true;
        }
    }

    /// <summary>A request that took no place was answered.</summary>
    public void EarnRetries(bool wasRetry)
    {
        lock (gate)
            Earn(wasRetry);
    }

    /// <summary>Whether the instance may be asked again although nothing has changed.</summary>
    public bool TrySpendRetry()
    {
        lock (gate)
            return retries.TrySpend(time.NowMs());
    }

    /// <summary>The instance's session is over and others have its shards: nobody should wait for it.</summary>
    public void Abandon()
    {
        lock (gate)
        {
            while (waiting.First is { } oldest)
                Decide(oldest, LaneVerdict.Elsewhere, time.NowMs());
            var ended = abandoned;
            abandoned = new CancellationTokenSource();
            _ = ended.CancelSafelyAsync();
        }
    }

    /// <summary>A shard comes here from another lane. What overloads that one would flood this, and none of the flood
    /// would be in time, so its limit comes along.</summary>
    public void Inherit(RequestLane former)
    {
        if (former.Waiting == 0)
            return;
        lock (gate)
            limit.LowerTo((long)former.limit.Value + underWay);
    }

    /// <summary>A second attempt that is answered pays for two more, so that those who waited for an instance are all
    /// through soon after it is well.</summary>
    private void Earn(bool wasRetry)
    {
        unansweredSinceMs = null;
        retries.Earn(wasRetry ? 2 : 0.2);
        refusals.Earn(1);
    }

    private int LimitFor(in LaneRequest request) =>
        request.Adapts ? Math.Min(request.Most, limit.Value) : request.Most;

    private void RefuseHopeless(long nowMs)
    {
        while (waiting.First is { Value: var waiter } oldest && !waiter.IsPatient(nowMs))
        {
            var queueMs = limit.ExpectedMs * (waiting.Count - 1) / LimitFor(waiter.Request);
            if (nowMs + queueMs + limit.ExpectedMs < waiter.DueMs || !refusals.TrySpend(nowMs))
                return;
            Decide(oldest, LaneVerdict.Refused, nowMs);
        }
    }

    private void Decide(LinkedListNode<Waiter> place, LaneVerdict verdict, long nowMs, int? among = null)
    {
        waiting.Remove(place);
        place.Value.SetResult(new LaneTurn(verdict, place.Value.Request, nowMs, among ?? underWay));
    }

    private async Task<LaneTurn> WaitAsync(LinkedListNode<Waiter> place, CancellationToken cancellationToken)
    {
        var left = TimeSpan.FromMilliseconds(Math.Clamp(place.Value.Request.LeftMs, 0, int.MaxValue));
        using var late = time.CreateTimer(GiveUp, place, left, Timeout.InfiniteTimeSpan);
        using var given = cancellationToken.UnsafeRegister(GiveUp, place);
        var turn = await place.Value.Task.ConfigureAwait(false);
        if (turn.Verdict != LaneVerdict.Go)
            cancellationToken.ThrowIfCancellationRequested();
        return turn;
    }

    private void GiveUp(object? state)
    {
        lock (gate)
        {
            if (state is LinkedListNode<Waiter> { List: not null } place)
                Decide(place, LaneVerdict.Refused, time.NowMs());
        }
    }

    private sealed class Waiter(LaneRequest request, long sinceMs)
        : TaskCompletionSource<LaneTurn>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public LaneRequest Request => request;

        public long DueMs => sinceMs + request.LeftMs;

        public bool IsPatient(long nowMs) => nowMs - sinceMs < request.QueueToleranceMs;
    }
}
