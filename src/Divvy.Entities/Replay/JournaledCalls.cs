using System.Runtime.ExceptionServices;
using Divvy.Entities.Protocol;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Makes the calls of one run of a turn or request through its <see cref="Journal"/> (E13 in
/// docs/design/entities.md). A subclass names the calls and stores the journal. Thread-safe.</summary>
/// <remarks><para>A call is matched or added at the moment at which the code makes it, and the code gets its reply from
/// the <see cref="RunThread"/>. So the journal has both in the order in which the code has seen them.</para>
/// <para>A run owns its calls (E24). Those that its code has begun are sent before it ends, awaited or not, and after
/// that no more are accepted.</para></remarks>
internal abstract class JournaledCalls
{
    private const string Advice = " Create identifiers with NewId, and keep random values and the system's clock out of"
        + " calls. After an exception, other turns can change the state before the next attempt.";

    private readonly Lock gate = new();
    private readonly Journal journal;
    private readonly ReplyQueue replies;
    private readonly CallMatcher matcher;
    private readonly RunThread thread;
    private readonly EntityTransport home;
    private Task lastWrite = Task.CompletedTask;
    private volatile Exception? stopped;
    private volatile bool hasLeftPath;
    private TaskCompletionSource? allSent;
    private ITimer? patience;
    private JournalStep? cause;
    private bool hasCodeEnded;
    private volatile bool hasEnded;

    /// <summary>A write of the journal is in flight or has failed, so its stored pages are not known.</summary>
    private volatile bool isInDoubt;

    /// <param name="journal">What earlier runs have done.</param>
    /// <param name="home">The namespace that stores the journal.</param>
    /// <param name="thread">Runs the code.</param>
    protected JournaledCalls(Journal journal, EntityTransport home, RunThread thread)
    {
        this.journal = journal;
        this.home = home;
        this.thread = thread;
        replies = new(journal);
        matcher = new(journal, replies, Describe);
        thread.TakeReply = TakeReply;
    }

    public RunThread Thread => thread;

    /// <summary>Why the run must not continue, even if its code has caught that exception; null: it may.</summary>
    public Exception? Stopped => stopped;

    /// <summary>Whether a call of this or an earlier run has taken effect, or may have.</summary>
    public bool HasEffects => Inspect(static journal => journal.HasEffects);

    /// <summary>Whether the run has yet to make a change that an earlier run has made.</summary>
    public bool IsReplaying => Inspect(static journal => journal.UnmatchedEffects > 0);

    /// <inheritdoc cref="JournalPages.IsOfOlderVersion"/>
    public bool IsOfOlderVersion => journal.Pages.IsOfOlderVersion;

    /// <summary>Whether the run was stopped by a failure of the store, and not for what its code has done.</summary>
    protected bool IsCutOff => stopped is not null && !hasLeftPath;

    /// <summary>What the messages call the code that runs.</summary>
    protected abstract string Subject { get; }

    /// <summary>How long a new change waits for the recorded ones. Its end only reports that the run has left the path
    /// of the earlier one.</summary>
    private TimeSpan Patience => journal.HasOtherArgumentsFor(matcher.FirstWaiting!.Identity)
        ? home.Options.RerunPatience
        : home.Options.TurnTimeout / 2;

    /// <summary>Makes a call, or returns the reply that an earlier run has got. A failure is a reply too.</summary>
    /// <exception cref="EntityException">The run has left the path of an earlier one.</exception>
    public async ValueTask<EntityReply> CallAsync(OutgoingCall call, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        // What follows is Divvy's own code. The caller gets its context back when this method returns.
        SynchronizationContext.SetSynchronizationContext(null);
        var pending = new PendingReply(call, call.ToIdentity(journal.HasEarlierRuns), cancellation);
        if (!TryAccept(pending))
            return await call.SendAfterRunAsync(Subject, cancellation).ConfigureAwait(false);
        Continue();
        var given = pending.Given.WaitAsync(cancellation);
        await ((Task)given).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (given.IsCanceled)
            thread.NoteTimeout();
        var reply = await given.ConfigureAwait(false);
        if (!reply.HasEraEnded)
            return reply;
        // What has stopped the run earlier does not say whether this call may have run.
        var failure = ExceptionOfEndedEra(reply);
        StopWith(failure);
        throw failure;
    }

    /// <summary>The code has returned or thrown. Completes when the calls that it has begun are on their way.</summary>
    public Task SendRemainingAsync()
    {
        Task sent;
        lock (gate)
        {
            hasCodeEnded = true;
            Open();
            if (matcher.Unsent > 0)
                allSent ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            sent = allSent?.Task ?? Task.CompletedTask;
        }

        Continue();
        return sent;
    }

    /// <summary>The code has thrown an exception. Returns whether that is the replayed failure of a call.</summary>
    public bool NoteFailure(Exception thrown)
    {
        lock (gate)
        {
            cause = journal.FindCause(thrown);
            return cause?.IsReplayedFailure == true;
        }
    }

    /// <summary>The time is up. Stops the run if it is waiting for a recorded call.</summary>
    public void StopIfStalled()
    {
        lock (gate)
        {
            if (!matcher.IsStalled)
                return;
            Stop(
                $"The call {matcher.FirstWaiting!.Call} was not made, because an earlier run of {Subject} has made"
                    + $" another call instead, so its outcome is unknown.{Advice}");
        }
    }

    /// <summary>Call it when the code has ended.</summary>
    /// <exception cref="Exception">The run was stopped, or has not made a call that an earlier run has made.
    /// </exception>
    public void ThrowIfIncomplete()
    {
        ThrowIfStopped();
        if (FindMissingCall() is { } error)
            throw Stop(error);
    }

    /// <summary>Says that the run has not made all recorded changes; null: it has.</summary>
    public string? FindMissingCall() => IsReplaying ? DescribeMissingCall() : null;

    /// <inheritdoc cref="Journal.KeepUnchanged"/>
    public void KeepUnchanged()
    {
        lock (gate)
            journal.KeepUnchanged();
    }

    /// <summary>Waits for what must precede any call.</summary>
    protected virtual Task PrepareAsync() => Task.CompletedTask;

    /// <summary>Creates the exception that stops a run whose database may have gone back.</summary>
    protected abstract Exception ExceptionOfEndedEra(EntityReply reply);

    /// <summary>Describes a new call that can change something. It runs under the lock.</summary>
    protected abstract Intent Describe(OutgoingCall call, CallNames names);

    /// <summary>Sends a call as its stored intent describes it.</summary>
    protected abstract ValueTask<EntityReply> SendAsync(
        OutgoingCall call, Intent intent, bool isResent, CancellationToken cancellation);

    /// <summary>Stores pages in the given order, and returns when they are durable. It precedes each change.</summary>
    protected abstract Task StoreAsync(List<(int Index, ByteString Bytes)> pages);

    protected T Inspect<T>(Func<Journal, T> read)
    {
        lock (gate)
            return read(journal);
    }

    /// <summary>Records the replies that have arrived. From here on, nothing is added to the journal.</summary>
    protected void End()
    {
        lock (gate)
        {
            Open();
            List<PendingReply> left = [];
            while (replies.Take(records: !hasEnded) is { } call)
                left.Add(call);
            hasEnded = true;
            left.ForEach(call => ThreadPool.UnsafeQueueUserWorkItem(static one => one.Give(), call, false));
        }
    }

    /// <summary>The pages that a run that has failed and ended leaves for the next; null: none can be stored.</summary>
    protected List<(int Index, ByteString Bytes)>? TakeForNextRun()
    {
        lock (gate)
        {
            if (isInDoubt || journal.Pages.Count == 0)
                return null;
            journal.Close(cause);
            return journal.Pages.TakeChanged();
        }
    }

    /// <summary>Runs a write after the earlier ones have ended. Its failure stops the run.</summary>
    protected Task WriteInOrderAsync(Func<Task> write)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var previous = Interlocked.Exchange(ref lastWrite, done.Task);
        return RunAsync();

        async Task RunAsync()
        {
            try
            {
                await previous.ConfigureAwait(false);
                await write().ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                StopWith(failure);
                throw;
            }
            finally
            {
                done.SetResult();
            }
        }
    }

    /// <summary>Stops the run with an unknown outcome, and returns the exception to throw.</summary>
    protected Exception Stop(string error)
    {
        var reason = new EntityException(error, EntityReply.Unknown(error), mayHaveRun: true);
        var first = StopWith(reason);
        hasLeftPath |= first == reason;
        return first;
    }

    protected void ThrowIfStopped()
    {
        if (stopped is { } reason)
            ExceptionDispatchInfo.Throw(reason);
    }

    private string DescribeMissingCall() =>
        $"An earlier run of {Subject} has made a call that this run has not made, so its outcome is unknown.{Advice}";

    private Exception StopWith(Exception reason)
    {
        lock (gate)
        {
            stopped ??= reason;
            Open();
            thread.Wake();
            return stopped;
        }
    }

    private void Open()
    {
        StopWaiting();
        matcher.Open(Reject);
    }

    private Exception Reject(OutgoingCall call) => stopped ?? call.RejectAfterRun(Subject);

    private void StopWaiting()
    {
        patience?.Dispose();
        patience = null;
    }

    private bool TryAccept(PendingReply call)
    {
        lock (gate)
        {
            if (hasCodeEnded || hasEnded)
                return false;
            ThrowIfStopped();
            thread.NoteCall();
            matcher.Waits = thread.Waits;
            if (!matcher.TryAdd(call))
                throw Stop($"The reply to {call.Call} in an earlier run of {Subject} was too large to keep.");
            if (call.Recorded is not null)
                StopWaiting();
            return true;
        }
    }

    /// <summary>Does what was decided under the lock.</summary>
    private void Continue()
    {
        List<PendingReply>? calls;
        lock (gate)
        {
            calls = matcher.TakeToSend();
            if (!replies.IsEmpty || matcher.IsStalled)
                thread.Wake();
        }

        calls?.ForEach(call => _ = ExchangeAsync(call));
    }

    /// <summary>The code cannot continue without a reply.</summary>
    private Action? TakeReply()
    {
        lock (gate)
        {
            if (replies.Take(records: !hasEnded) is { } call)
                return call.Give;
            if (replies.AwaitsQuiet)
                thread.CallWhenQuiet(NoteQuiet);
            if (matcher.IsStalled)
                patience ??= home.Time.CreateTimer(_ => StopIfStalled(), null, Patience, Timeout.InfiniteTimeSpan);
            return null;
        }
    }

    private void NoteQuiet()
    {
        lock (gate)
            replies.NoteQuiet();
        thread.Wake();
    }

    private async Task ExchangeAsync(PendingReply call)
    {
        Exception? failure = null;
        try
        {
            var sent = await LeaveAsync(call).ConfigureAwait(false);
            call.Reply = await sent.ConfigureAwait(false);
        }
        catch (Exception thrown)
        {
            failure = thrown;
        }

        lock (gate)
        {
            replies.NoteReturned(call);
            StopWaiting();
            if (failure is not null)
                replies.AddFailed(call, failure);
            else if (call.Reply!.Outcome != Outcome.NeedsSlot)
                replies.AddArrived(call);
            else if (replies.IsOpen)
                replies.AddFailed(call, Reject(call.Call));
            else
                matcher.BeginAsChange(call);
        }

        Continue();
    }

    /// <summary>Sends a call, and returns its future reply.</summary>
    private async Task<Task<EntityReply>> LeaveAsync(PendingReply call)
    {
        try
        {
            if (call.Step?.Intent is { } intent)
            {
                // The intent is durable before the call leaves. Otherwise a crash could lose the only evidence of a
                // call that has taken effect, and the next run would make it again.
                await SaveAsync(call).ConfigureAwait(false);
                return ChangeAsync(call, intent);
            }

            await PrepareAsync().ConfigureAwait(false);
            var reading = call.Call.Operation is null
                ? call.Call.Transport.ReadAsync(call.Call, mayWrite: false, call.Cancellation)
                : call.Call.SendAloneAsync(call.Cancellation);
            return reading.AsTask();
        }
        finally
        {
            lock (gate)
            {
                matcher.NoteLeft();
                if (matcher.Unsent == 0)
                    allSent?.TrySetResult();
            }
        }
    }

    /// <summary>Concurrent calls share a write: the first one to get its turn stores the intents of all.</summary>
    private async ValueTask SaveAsync(PendingReply call)
    {
        try
        {
            await WriteInOrderAsync(async () =>
            {
                await PrepareAsync().ConfigureAwait(false);
                ThrowIfStopped();
                isInDoubt = true;
                await StoreAsync(Inspect(static journal => journal.Pages.TakeChanged())).ConfigureAwait(false);
                isInDoubt = false;
            }).ConfigureAwait(false);
        }
        catch when (!call.IsResent)
        {
            var failure = EntityReply.Failed(Outcome.Unavailable, "The call was not sent.");
            lock (gate)
            {
                if (!hasEnded)
                    journal.AddReply(call.Step!, failure);
            }

            throw;
        }
    }

    private async Task<EntityReply> ChangeAsync(PendingReply pending, Intent intent)
    {
        var call = pending.Call;
        if (hasEnded)
            throw call.RejectAfterRun(Subject);
        var reply = await (call.Operation?.Invoke(intent.Number, pending.Cancellation)
            ?? SendAsync(call, intent, pending.IsResent, pending.Cancellation)).ConfigureAwait(false);
        reply.MayHaveRun |= call.Operation is not null && !reply.IsDone && (pending.IsResent || !reply.IsFault);
        return reply;
    }
}
