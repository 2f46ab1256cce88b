using Divvy.Core.Identity;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Containment;

/// <summary>Decides which runs may execute after the next write of a host's <see cref="RunList"/>. Sends nothing,
/// thread-safe.</summary>
/// <remarks>Runs that are no suspects share a write. A suspect executes alone, so that a crash points at it, and the
/// two kinds take turns. Every wait is bounded, because one run can depend on another.</remarks>
/// <param name="nowMs">A monotonic clock.</param>
/// <param name="isSuspect">Whether work is a suspect now.</param>
internal sealed class RunQueue(Func<long> nowMs, Func<WorkName, bool> isSuspect)
{
    /// <summary>A suspect still counts as executing for this long after it has left its thread.</summary>
    private const long LingerMs = 25;

    /// <summary>How long an executing suspect and other work wait for each other.</summary>
    private const long OthersWaitMs = 1000;

    /// <summary>How long an executing suspect holds up other suspects.</summary>
    private const long SuspectsWaitMs = 5000;

    /// <summary>A suspect that awaits something holds up the next one for its share of this time.</summary>
    private const long AllTrialsMs = 4000;

    /// <summary>How long the end of other work can wait for the next write. Until then, a kill makes it a suspect.
    /// </summary>
    private const long TidyMs = 50;

    private const int MaxListedTrials = 64;
    private const int MaxListedOthers = CrashRecord.MaxSuspects / 2;

    private readonly Lock gate = new();
    private readonly List<RecordedRun> waiting = [];
    private readonly List<RecordedRun> running = [];
    private readonly List<RecordedRun> suspects = [];
    private readonly List<(RecordedRun Run, Action Continue)> continuations = [];

    /// <summary>The suspects that have begun, the one that has executed last at the end.</summary>
    private readonly List<RecordedRun> trials = [];

    private readonly HashSet<ShardId> loading = [];

    private List<RecordedRun> executing = [];
    private TaskCompletionSource changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool isWritten = true;
    private bool isListedAsLoading;
    private bool hasTrialEnded;
    private bool hasOtherEnded;
    private bool wasTrialLast;
    private long listedAtMs;
    private long othersSinceMs;
    private long executingSinceMs;
    private long trialSinceMs;

    public long NowMs => nowMs();

    /// <summary>Completes when something has happened since the last <see cref="Next"/>.</summary>
    public Task Changed => Volatile.Read(ref changed).Task;

    /// <summary>Whether the next step can become due without a change.</summary>
    public bool DependsOnTime
    {
        get
        {
            lock (gate)
                return hasOtherEnded || waiting.Count + suspects.Count + continuations.Count + executing.Count > 0;
        }
    }

    public void Signal() => Volatile.Read(ref changed).TrySetResult();

    public void Add(RecordedRun run)
    {
        lock (gate)
            (IsSuspect(run) ? suspects : waiting).Add(run);
        Signal();
    }

    /// <summary>The following lists say that a shard is loading.</summary>
    public void BeginLoad(ShardId shard)
    {
        lock (gate)
            loading.Add(shard);
    }

    /// <summary>It causes no write until the next <see cref="Signal"/>.</summary>
    public void EndLoad(ShardId shard)
    {
        lock (gate)
            loading.Remove(shard);
    }

    /// <summary>Lets a suspect continue after an <c>await</c>, once it is recorded as executing.</summary>
    public void Resume(RecordedRun run, Action continuation)
    {
        lock (gate)
        {
            if (!run.HasEnded && !(isWritten && executing.Contains(run)))
            {
                continuations.Add((run, continuation));
                Signal();
                return;
            }

            run.ExpectContinuation();
        }

        continuation();
    }

    /// <summary>A run has ended. Unless it was a suspect, that can wait for a later write.</summary>
    public void Remove(RecordedRun run)
    {
        lock (gate)
        {
            hasTrialEnded |= trials.Remove(run);
            if (hasTrialEnded || suspects.Count > 0 || !hasOtherEnded)
                Signal();
            hasOtherEnded = true;
        }
    }

    /// <summary>The list to write, and what to do once it is written; null: nothing is to be written now.</summary>
    public (RunList List, Action Release)? Next()
    {
        lock (gate)
        {
            if (changed.Task.IsCompleted)
                Interlocked.Exchange(ref changed, new(TaskCreationOptions.RunContinuationsAsynchronously));
            var now = NowMs;
            var busy = trials.FindAll(run => run.IsOnThread || now - run.LeftThreadMs < LingerMs);
            if (executing.Count == 0)
                executingSinceMs = now;
            var starts = Choose(busy, now);
            var isLoading = loading.Count > 0;
            var hasChanged = hasTrialEnded || isLoading != isListedAsLoading || !busy.SequenceEqual(executing);
            if (starts.Count == 0 && !hasChanged && !(hasOtherEnded && now - listedAtMs >= TidyMs))
                return null;
            running.RemoveAll(run => run.HasEnded);
            executing = busy;
            hasTrialEnded = false;
            hasOtherEnded = false;
            listedAtMs = now;
            isWritten = false;
            return (List(), () => Release(starts));
        }
    }

    public RunList List()
    {
        lock (gate)
        {
            var others = running.Where(run => !run.HasEnded).SelectMany(IdsOf).TakeLast(MaxListedOthers);
            var tried = trials.Select(run => new Trial { Work = run.Work[0], IsExecuting = executing.Contains(run) });
            isListedAsLoading = loading.Count > 0;
            return new()
            {
                Running = { others },
                Trials = { tried.TakeLast(MaxListedTrials) },
                IsLoading = isListedAsLoading,
            };
        }
    }

    private static IEnumerable<WorkId> IdsOf(RecordedRun run) =>
        run.Work.Select(work => run.Work.Count == 1 ? work.Id : new(work.Id) { IsInBatch = true });

    private bool IsSuspect(RecordedRun run) => run.Work is [var only] && isSuspect(only);

    private void Release(List<Action> starts)
    {
        lock (gate)
            isWritten = true;
        starts.ForEach(start => start());
    }

    /// <param name="busy">The suspects that are executing. One that may begin is added.</param>
    /// <param name="now">The time.</param>
    private List<Action> Choose(List<RecordedRun> busy, long now)
    {
        var cleared = suspects.Where(run => run.HasEnded || !IsSuspect(run)).ToList();
        suspects.RemoveAll(cleared.ToHashSet().Contains);
        waiting.AddRange(cleared);

        var starts = TakeContinuations(run => run.HasEnded || busy.Contains(run));
        var heldMs = busy.Count > 0 ? now - executingSinceMs : long.MaxValue;
        var next = heldMs >= SuspectsWaitMs ? NextSuspect(now) : null;
        if (waiting.Count > 0 && heldMs >= OthersWaitMs && (next is null || wasTrialLast))
        {
            starts.AddRange(waiting.Select(run => (Action)run.Permit));
            running.AddRange(waiting);
            waiting.Clear();
            othersSinceMs = now;
            wasTrialLast = false;
        }
        else if (next is not null && !AreOthersExecuting(now))
        {
            starts.AddRange(Execute(next, now));
            busy.Add(next);
        }

        return starts;
    }

    private bool AreOthersExecuting(long now) =>
        now - othersSinceMs < OthersWaitMs && running.Exists(run => run is { HasEnded: false, IsOnThread: true });

    private RecordedRun? NextSuspect(long now)
    {
        if (continuations is [var first, ..])
            return first.Run;
        var mayBegin = trials.Count == 0 || now - trialSinceMs >= AllTrialsMs / (suspects.Count + 1);
        return mayBegin ? suspects.FirstOrDefault() : null;
    }

    private List<Action> Execute(RecordedRun run, long now)
    {
        wasTrialLast = true;
        executingSinceMs = now;
        trials.Remove(run);
        trials.Add(run);
        if (!suspects.Remove(run))
            return TakeContinuations(other => other == run);
        run.IsTrial = true;
        trialSinceMs = now;
        return [run.Permit];
    }

    private List<Action> TakeContinuations(Func<RecordedRun, bool> mayContinue)
    {
        var taken = continuations.FindAll(one => mayContinue(one.Run));
        continuations.RemoveAll(taken.Contains);
        taken.ForEach(one => one.Run.ExpectContinuation());
        return taken.ConvertAll(one => one.Continue);
    }
}
