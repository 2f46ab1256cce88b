namespace Divvy.Client.AspNetCore.Forwarding;

/// <summary>Cancels the attempts of a forwarder that have been silent for too long. They share one timer, and reuse
/// their token sources. Thread-safe.</summary>
internal sealed class AttemptDeadlines(TimeProvider time)
{
    private const int MaxUnused = 256;

    private readonly Lock gate = new();
    private readonly LinkedList<Attempt> watched = [];
    private readonly Stack<Attempt> unused = [];
    private readonly long origin = time.GetTimestamp();
    private ITimer? timer;
    private TimeSpan alarm = TimeSpan.MaxValue;

    private TimeSpan Now => time.GetElapsedTime(origin);

    /// <summary>Begins an attempt that is cancelled after a time without progress, unless that is infinite.</summary>
    public Attempt Begin(TimeSpan patience)
    {
        lock (gate)
        {
            var attempt = unused.TryPop(out var used) ? used : new Attempt(this);
            if (patience == Timeout.InfiniteTimeSpan)
                return attempt;
            attempt.Patience = patience;
            attempt.Deadline = Now + patience;
            watched.AddLast(attempt.Node);
            SetAlarm(attempt.Deadline);
            return attempt;
        }
    }

    private void SetAlarm(TimeSpan deadline)
    {
        if (deadline >= alarm)
            return;
        if (timer is null)
        {
            using (ExecutionContext.SuppressFlow())
                timer = time.CreateTimer(Ring, null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        alarm = deadline;
        var waitMs = Math.Max(1, Math.Ceiling((deadline - Now).TotalMilliseconds));
        timer.Change(TimeSpan.FromMilliseconds(waitMs), Timeout.InfiniteTimeSpan);
    }

    private void Ring(object? state)
    {
        List<Attempt> late;
        lock (gate)
        {
            var now = Now;
            late = [.. watched.Where(attempt => attempt.Deadline <= now)];
            foreach (var attempt in late)
            {
                watched.Remove(attempt.Node);
                attempt.IsReusable = false;
            }

            alarm = TimeSpan.MaxValue;
            if (watched.Count > 0)
                SetAlarm(watched.Min(attempt => attempt.Deadline));
        }

        foreach (var attempt in late)
            attempt.Source.CancelSafely();
    }

    /// <summary>One attempt. Dispose it after everything else that can cancel it.</summary>
    internal sealed class Attempt : IDisposable
    {
        private readonly AttemptDeadlines owner;

        public Attempt(AttemptDeadlines owner)
        {
            this.owner = owner;
            Node = new(this);
        }

        // Not disposed: it has no timer.
        public CancellationTokenSource Source { get; } = new();

        /// <summary>False: something can keep its token beyond the attempt, or is about to cancel it.</summary>
        public bool IsReusable { get; set; } = true;

        public LinkedListNode<Attempt> Node { get; }

        public TimeSpan Patience { get; set; }

        public TimeSpan Deadline { get; set; }

        /// <summary>Returns its token for code that may keep it.</summary>
        public CancellationToken LendToken()
        {
            IsReusable = false;
            return Source.Token;
        }

        /// <summary>Starts its time again.</summary>
        public void NoteProgress()
        {
            lock (owner.gate)
                Deadline = owner.Now + Patience;
        }

        /// <summary>From now on it takes as long as it takes.</summary>
        public void StopWatching()
        {
            lock (owner.gate)
            {
                if (Node.List is not null)
                    owner.watched.Remove(Node);
            }
        }

        public void Dispose()
        {
            lock (owner.gate)
            {
                StopWatching();
                if (IsReusable && owner.unused.Count < MaxUnused && Source.TryReset())
                    owner.unused.Push(this);
            }
        }
    }
}
