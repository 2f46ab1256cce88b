using System.Runtime.ExceptionServices;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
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
    private const string Advice = " Create identifiers with NewId, and keep the time and random values out of calls."
        + " After an exception, other turns can change the state before the next attempt.";

    private readonly Lock gate = new();
    private readonly Dictionary<string, int> counts = [];
    private readonly Causes causes = new();
    private readonly Journal journal;
    private readonly ReplyQueue replies;
    private readonly RunThread thread;
    private readonly EntityTransport home;

    /// <summary>New changes, which are allowed only when the run has made all recorded ones.</summary>
    private readonly Queue<PendingReply> waiting = [];

    private List<PendingReply>? toSend;
    private Task lastWrite = Task.CompletedTask;
    private volatile Exception? stopped;
    private TaskCompletionSource? allSent;
    private ITimer? patience;
    private int? outsideEventsAtFirstCall;
    private int unsent;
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
        thread.TakeReply = TakeReply;
    }

    public RunThread Thread => thread;

    /// <summary>How many calls are on their way, or wait for their callees.</summary>
    public int InFlight => Inspect(_ => replies.InFlight);

    /// <summary>Why the run must not continue, even if its code has caught that exception; null: it may.</summary>
    public Exception? Stopped => stopped;

    /// <summary>Whether a call of this or an earlier run has taken effect, or may have.</summary>
    public bool HasEffects => Inspect(static journal => journal.HasEffects);

    /// <inheritdoc cref="JournalPages.IsOfOlderVersion"/>
    public bool IsOfOlderVersion => journal.Pages.IsOfOlderVersion;

    /// <summary>What the messages call the code that runs.</summary>
    protected abstract string Subject { get; }

    /// <summary>The code waits for Divvy, and Divvy for a recorded call.</summary>
    private bool IsStalled =>
        journal.UnmatchedEffects > 0 && replies.InFlight == 0 && (waiting.Count > 0 || !replies.IsEmpty);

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
        var reply = await pending.Given.WaitAsync(cancellation).ConfigureAwait(false);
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
            if (unsent > 0)
                allSent ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            sent = allSent?.Task ?? Task.CompletedTask;
        }

        Continue();
        return sent;
    }

    /// <summary>Whether an exception that the code has thrown is the replayed failure of a call.</summary>
    public bool IsReplayed(Exception thrown) => Inspect(journal => journal.FindCause(thrown))?.IsReplayedFailure == true;

    /// <summary>The time is up. Stops the run if it is waiting for a recorded call.</summary>
    public void StopIfStalled()
    {
        lock (gate)
        {
            if (!IsStalled || replies.IsOpen)
                return;
            Stop(waiting.TryPeek(out var next)
                ? $"The call {next.Call} was not made, because an earlier run of {Subject} has made another call"
                    + $" instead, so its outcome is unknown.{Advice}"
                : DescribeMissingCall());
        }
    }

    /// <summary>Call it when the code has ended.</summary>
    /// <exception cref="Exception">The run was stopped, or has not made a call that an earlier run has made.
    /// </exception>
    public void ThrowIfIncomplete()
    {
        ThrowIfStopped();
        if (Inspect(static journal => journal.UnmatchedEffects > 0))
            throw Stop(DescribeMissingCall());
    }

    /// <summary>Waits for what must precede any call.</summary>
    protected virtual Task PrepareAsync() => Task.CompletedTask;

    /// <summary>Creates the exception that stops a run whose database may have gone back.</summary>
    protected abstract Exception ExceptionOfEndedEra(EntityReply reply);

    /// <summary>Describes a new call that can change something. It runs under the lock.</summary>
    protected abstract Intent Describe(OutgoingCall call);

    /// <summary>Sends a call as its stored intent describes it.</summary>
    protected abstract ValueTask<EntityReply> SendAsync(
        OutgoingCall call, Intent intent, bool isResent, CancellationToken cancellation);

    /// <summary>Stores pages in the given order, and returns when they are durable. It precedes each change.</summary>
    protected abstract Task StoreAsync(List<(int Index, ByteString Bytes)> pages);

    /// <summary>Names the receipt of the next call to a target. Calls are counted by target, because calls to different
    /// ones can start in any order. Call it from <see cref="Describe"/>.</summary>
    protected string NextReceiptName(OutgoingCall call, string caller)
    {
        string name;
        do
        {
            var number = counts.GetValueOrDefault(call.Target);
            counts[call.Target] = number + 1;
            name = ValueNames.Digest($"{number}/{caller}");
        }
        while (journal.HasReceipt(name));

        return name;
    }

    /// <summary>Derives the cause of a new call. Call it from <see cref="Describe"/>.</summary>
    /// <param name="call">The call.</param>
    /// <param name="parent">The identifier of the turn or request; null: it has none that is unique.</param>
    protected ByteString NextCause(OutgoingCall call, Guid? parent)
    {
        if (parent is null || call.Transport.OlderInstances.MayLackCauses)
            return ByteString.Empty;
        var next = Causes.Of(parent.Value, $"{call.Ordinal}/{KindOf(call)}");
        // An earlier run has made its calls in another order.
        while (journal.HasCause(next))
            next = Causes.Of(next.ToBase64());
        return next;
    }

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
            journal.Trim();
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
    protected Exception Stop(string error) =>
        StopWith(new EntityException(error, EntityReply.Unknown(error), mayHaveRun: true));

    protected void ThrowIfStopped()
    {
        if (stopped is { } reason)
            ExceptionDispatchInfo.Throw(reason);
    }

    private static string KindOf(OutgoingCall call) => $"call/{call.Call.Invocation.Method}/{call.Target}";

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

    /// <summary>The run is over or stopped, so nothing waits for a recorded call any longer.</summary>
    private void Open()
    {
        replies.IsOpen = true;
        StopWaiting();
        while (waiting.TryDequeue(out var call))
            Fail(call, stopped ?? call.Call.RejectAfterRun(Subject));
    }

    private void StopWaiting()
    {
        patience?.Dispose();
        patience = null;
    }

    private void Fail(PendingReply call, Exception failure)
    {
        call.Failure = failure;
        replies.AddArrived(call, thread.OutsideEvents);
    }

    private bool TryAccept(PendingReply call)
    {
        lock (gate)
        {
            if (hasCodeEnded || hasEnded)
                return false;
            ThrowIfStopped();
            thread.NoteCall();
            outsideEventsAtFirstCall ??= thread.OutsideEvents;
            if (!call.Call.IsReadOnly)
                Number(call);
            var unmatched = journal.UnmatchedEffects;
            Route(call, journal.Match(call.Identity));
            if (journal.UnmatchedEffects < unmatched)
                StopWaiting();
            if (journal.UnmatchedEffects == 0 && journal.HasEarlierRuns)
                BeginWaitingCalls();
            return true;
        }
    }

    private void Number(PendingReply call) => call.Call = call.Call with { Ordinal = causes.Count(KindOf(call.Call)) };

    private void Route(PendingReply call, JournalStep? recorded)
    {
        if (recorded is { IsLost: false, Reply: not null })
        {
            replies.AddRecorded(call, recorded);
        }
        else if (recorded is { IsLost: true })
        {
            // A long list is read again. If it has changed, the calls that depend on it do not match.
            if (call.Call is not { Operation: not null, IsReadOnly: true })
                throw Stop($"The reply to {call.Call} in an earlier run of {Subject} was too large to keep.");
            call.IsUnordered = true;
            Send(call, step: null);
        }
        else
        {
            call.Recorded = recorded;
            Begin(call);
        }
    }

    private void BeginWaitingCalls()
    {
        replies.TakeUndecided().ForEach(Begin);
        while (waiting.TryDequeue(out var call))
            Begin(call);
    }

    /// <summary>Begins a call for which the journal has no reply that counts.</summary>
    private void Begin(PendingReply call)
    {
        if (call.Recorded is { MayHaveEffect: true } open)
        {
            // The earlier run may have sent this call. Under its stored intent, the callee recognizes it as a retry.
            call.IsResent = true;
            Send(call, open);
        }
        else if (call.Call.IsReadOnly)
        {
            call.IsUnordered = call.Recorded is null && journal.UnmatchedEffects > 0;
            Send(call, journal.AddRead(call.Identity, call.Recorded));
        }
        else if (call.Call.Operation is not null && IsOfOlderVersion)
        {
            // That version has not recorded such a request, so it is no sign of another path.
            call.IsUnordered = true;
            Send(call, step: null);
        }
        else if (journal.UnmatchedEffects > 0)
        {
            waiting.Enqueue(call);
        }
        else
        {
            BeginChange(call);
        }
    }

    private void BeginChange(PendingReply call)
    {
        Intent intent;
        try
        {
            call.Cancellation.ThrowIfCancellationRequested();
            journal.Release(call.Recorded);
            intent = call.Call.Operation is null
                ? Describe(call.Call)
                : new() { Once = new(), Number = call.Call.Transport.Random.NextInt64() };
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            Fail(call, failure);
            return;
        }

        replies.NoteChange(thread.OutsideEvents);
        var followsOutside = thread.OutsideEvents != outsideEventsAtFirstCall;
        Send(call, journal.AddIntent(intent, call.Identity, followsOutside, call.Recorded));
    }

    private void Send(PendingReply call, JournalStep? step)
    {
        call.Step = step;
        call.Reply = null;
        replies.NoteSent();
        unsent++;
        (toSend ??= []).Add(call);
    }

    /// <summary>Does what was decided under the lock.</summary>
    private void Continue()
    {
        List<PendingReply>? calls;
        lock (gate)
        {
            calls = toSend;
            toSend = null;
            if (!replies.IsEmpty || waiting.Count > 0)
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
            // This is the only clock of the replay. It decides nothing but when a run that has left its path is told.
            if (IsStalled && !replies.IsOpen)
            {
                var limit = journal.MayAwaitOutside ? home.Options.TurnTimeout : home.Options.RerunPatience;
                patience ??= home.Time.CreateTimer(_ => StopIfStalled(), null, limit, Timeout.InfiniteTimeSpan);
            }

            return null;
        }
    }

    private async Task ExchangeAsync(PendingReply call)
    {
        try
        {
            call.Reply = await (await LeaveAsync(call).ConfigureAwait(false)).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            call.Failure = failure;
        }

        lock (gate)
        {
            replies.NoteReturned();
            StopWaiting();
            if (call.Reply?.Outcome == Outcome.NeedsSlot)
                BeginAsChange(call);
            else
                replies.AddArrived(call, thread.OutsideEvents);
        }

        Continue();
    }

    /// <summary>The owner's version of a method that was read is not read-only.</summary>
    private void BeginAsChange(PendingReply call)
    {
        call.Call = call.Call with { IsReadOnly = false };
        if (replies.IsOpen)
        {
            Fail(call, stopped ?? call.Call.RejectAfterRun(Subject));
            return;
        }

        call.Recorded = call.Step;
        Number(call);
        Begin(call);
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
                if (--unsent == 0)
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
                    journal.AddReply(call.Step!, failure, Giving.InOrder);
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
