using System.Runtime.ExceptionServices;
using Divvy.Entities.Journals;
using Divvy.Entities.Protocol;
using Divvy.Records;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Makes the calls of one run of a turn or request through its <see cref="Journals.Journal"/> (E13 in
/// docs/design/entities.md). A subclass names the calls and stores the journal. Thread-safe.</summary>
/// <param name="journal">What earlier runs have done.</param>
/// <param name="home">The namespace that stores the journal.</param>
internal abstract class JournaledCalls(Journal journal, EntityTransport home)
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, int> counts = [];
    private readonly TaskCompletionSource allMatched = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task lastWrite = Task.CompletedTask;
    private volatile Exception? stopped;
    private bool hasEnded;

    /// <summary>Why the run must not continue, even if its code has caught that exception; null: it may.</summary>
    public Exception? Stopped => stopped;

    /// <summary>Whether a call of this or an earlier run has taken effect, or may have.</summary>
    public bool HasEffects => Inspect(static journal => journal.HasEffects);

    /// <summary>What the messages call the code that runs.</summary>
    protected abstract string Subject { get; }

    /// <summary>Makes a call, or returns the reply that an earlier run has got. A failure is a reply too.</summary>
    /// <exception cref="EntityException">The run has left the path of an earlier one.</exception>
    public async ValueTask<EntityReply> CallAsync(OutgoingCall call, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        ThrowIfStopped();
        var hash = call.ToJournalHash();
        if (Match(hash) is { } recorded)
            return recorded.Reply ?? await ResendAsync(call, recorded, cancellation).ConfigureAwait(false);
        if (call.IsReadOnly)
        {
            var reply = await call.Transport.ReadAsync(call, cancellation).ConfigureAwait(false);
            if (reply.Outcome != Outcome.NeedsSlot)
                return Record(reply, () => journal.AddRead(hash, reply));
        }

        await AwaitRecordedCallsAsync(call).ConfigureAwait(false);
        return AddIntent(call, hash) is { } step
            ? await SaveAndSendAsync(call, step, cancellation).ConfigureAwait(false)
            : await call.Transport.WriteAsync(call, isResent: false, cancellation).ConfigureAwait(false);
    }

    /// <summary>Call it when the code has ended.</summary>
    /// <exception cref="Exception">The run was stopped, or has not made a call that an earlier run has made.
    /// </exception>
    public void ThrowIfIncomplete()
    {
        ThrowIfStopped();
        if (Inspect(static journal => journal.UnmatchedEffects > 0))
        {
            throw Stop(
                $"An earlier run of {Subject} has made a call that this run has not made, so its outcome is unknown."
                    + " Base decisions only on the arguments, the state and the results of calls.");
        }
    }

    /// <summary>Describes a new call that can change something. It runs under the lock.</summary>
    protected abstract Intent Describe(OutgoingCall call);

    /// <summary>Sends a call as its stored intent describes it.</summary>
    protected abstract ValueTask<EntityReply> SendAsync(
        OutgoingCall call, Intent intent, bool isResent, CancellationToken cancellation);

    /// <summary>Stores pages in the given order, and returns when they are durable.</summary>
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

    protected T Inspect<T>(Func<Journal, T> read)
    {
        lock (gate)
            return read(journal);
    }

    /// <summary>From here on, nothing is added to the journal.</summary>
    protected void End()
    {
        lock (gate)
            hasEnded = true;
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
                stopped ??= failure;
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
        stopped ??= new EntityException(error, EntityReply.Unknown(error), mayHaveRun: true);

    protected void ThrowIfStopped()
    {
        if (stopped is { } cause)
            ExceptionDispatchInfo.Throw(cause);
    }

    private JournalStep? Match(ByteString hash)
    {
        lock (gate)
        {
            var step = journal.Match(hash);
            if (journal.UnmatchedEffects == 0)
                allMatched.TrySetResult();
            return step;
        }
    }

    /// <summary>A new call is allowed only when the run has made all earlier calls again. A concurrent branch of the
    /// code may be about to make them, so the call waits briefly.</summary>
    private async ValueTask AwaitRecordedCallsAsync(OutgoingCall call)
    {
        await allMatched.Task.WaitAsync(home.Options.RerunPatience, home.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!allMatched.Task.IsCompleted)
        {
            throw Stop(
                $"The call {call} was not made, because an earlier run of {Subject} has made another call instead, so"
                    + " its outcome is unknown. Create identifiers with NewId, and keep the time and random values out"
                    + " of the arguments of calls.");
        }
    }

    /// <summary>Null: the run has ended without awaiting the call, which is then not part of it.</summary>
    private JournalStep? AddIntent(OutgoingCall call, ByteString hash)
    {
        lock (gate)
        {
            ThrowIfStopped();
            if (hasEnded)
                return null;
            var intent = Describe(call);
            intent.Hash = hash;
            return journal.AddIntent(intent);
        }
    }

    /// <summary>Concurrent calls share a write: the first one to get its turn stores the intents of all.</summary>
    private Task SaveAsync() => WriteInOrderAsync(() =>
    {
        ThrowIfStopped();
        return StoreAsync(Inspect(static journal => journal.Pages.TakeChanged()));
    });

    private async ValueTask<EntityReply> SaveAndSendAsync(
        OutgoingCall call, JournalStep step, CancellationToken cancellation)
    {
        try
        {
            await SaveAsync().ConfigureAwait(false);
        }
        catch
        {
            var unsent = EntityReply.Failed(Outcome.Unavailable, "The call was not sent.");
            Record(unsent, () => journal.AddReply(step, unsent));
            throw;
        }

        return await SendAsync(call, step, isResent: false, cancellation).ConfigureAwait(false);
    }

    private ValueTask<EntityReply> ResendAsync(OutgoingCall call, JournalStep step, CancellationToken cancellation) =>
        step.IsLost
            ? throw Stop($"The reply to {call} in an earlier run of {Subject} was too large to keep.")
            : SendAsync(call, step, isResent: true, cancellation);

    private async ValueTask<EntityReply> SendAsync(
        OutgoingCall call, JournalStep step, bool isResent, CancellationToken cancellation)
    {
        var reply = await SendAsync(call, step.Intent!, isResent, cancellation).ConfigureAwait(false);
        return Record(reply, () => journal.AddReply(step, reply));
    }

    private EntityReply Record(EntityReply reply, Action add)
    {
        lock (gate)
        {
            if (!hasEnded)
                add();
        }

        return reply;
    }
}
