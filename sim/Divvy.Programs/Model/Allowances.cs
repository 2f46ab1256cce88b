using Divvy.Programs.Application;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Model;

/// <summary>Every case in which the model accepts an outcome that one of its rules would otherwise report.</summary>
/// <remarks>Each allowance can hide a fault, so each begins with the rule or limit that justifies it. The rules E1 to E36
/// are in docs/design/entities.md, and D1 to D8 in docs/design/database.md. "Recorder" marks a limit of what the model can
/// observe, or a tolerance that is the tester's own choice. After you widen an allowance, run the mutants.</remarks>
internal static partial class Allowances
{
    // Times and counts.

    /// <summary>Recorder: within this virtual time, a healthy cluster stores a turn and acts on it.</summary>
    public static readonly TimeSpan Slack = TimeSpan.FromSeconds(2);

    /// <summary>E12: how long a request keeps its record without a renewal.</summary>
    private static readonly TimeSpan RequestLease = TimeSpan.FromSeconds(6);

    /// <summary>EntityOptions.TurnTimeout: a method is cancelled after this time.</summary>
    public static readonly TimeSpan TurnTimeout = TimeSpan.FromSeconds(20);

    /// <summary>docs/design/entities.md, Backlogs: work that is dropped from memory is found by the next scan, within ten seconds.</summary>
    public static readonly TimeSpan MaxIdleWait = TimeSpan.FromSeconds(15);

    /// <summary>docs/guides/projections.md: a row is usually a quarter of a second behind, and a failed write is retried with backoff.</summary>
    public static readonly TimeSpan MaxRowLag = TimeSpan.FromSeconds(30);

    /// <summary>Recorder: it does not see when an effect is admitted, so a few that are due later can begin earlier.</summary>
    public const int MaxOvertakers = 10;

    /// <summary>Recorder: it cannot read a journal, and estimates this much for a call, besides its reply.</summary>
    public const int JournalBytesPerCall = 1500;

    /// <summary>E19: the manual guarantees that a turn can change this many items, and it allows more of everything else.</summary>
    private const int SmallTurn = 20;

    /// <summary>Recorder: it estimates that an instruction stores less than this on average, besides its padding.</summary>
    private const int BytesPerInstruction = 500;

    /// <summary>Recorder: on a busy machine, a turn's transaction begins within this time after its block has reported its end.</summary>
    private static readonly TimeSpan commitDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>EntityOptions.CallTimeout: a caller waits for this long.</summary>
    private static readonly TimeSpan callTimeout = TimeSpan.FromSeconds(30);

    /// <summary>README.md, Limits: a planned move cancels a request that delays it for 8 seconds.</summary>
    private static readonly TimeSpan shortCall = TimeSpan.FromSeconds(7.5);

    /// <summary>README.md, Limits: a move lasts for that grace period and its handoff.</summary>
    private static readonly TimeSpan moveTime = TimeSpan.FromSeconds(10);

    /// <summary>docs/start/concepts.md, What a crash does: after a fault, sessions expire, and retries back off.</summary>
    private static readonly TimeSpan recovery = TimeSpan.FromSeconds(30);

    /// <summary>Recorder: it does not see a commit, and assumes that one ends within this time after its method.</summary>
    private static readonly TimeSpan commitTime = TimeSpan.FromSeconds(15);

    /// <summary>Recorder: real processes share their cores, so an event gets this long to reach its subscriber.</summary>
    private static readonly TimeSpan realDeliveryTime = TimeSpan.FromSeconds(5);

    /// <summary>E28: a key's cause changes after seven eighths of the retention.</summary>
    private static readonly TimeSpan keyPeriod = TimeSpan.FromMinutes(52.5);

    /// <summary>EntityOptions.CallTimeout: a key's first run begins within this time after the key has got its identifiers.</summary>
    private static readonly TimeSpan keyDelay = TimeSpan.FromSeconds(30);

    // Periods.

    /// <summary>E4: a fault, or a procedure that pauses writes, can fail a call between two times. A planned move cannot.</summary>
    public static bool IsFaulty(this History history, TimeSpan from, TimeSpan to) => history.Operations.Any(one =>
        (one.Op.IsFault() || one.Op is Op.Reimport or Op.Migrate) && one.Began <= to && one.Ended + recovery >= from);

    /// <summary>E7 and E13: a fault, a pause or a move can delay a run or repeat it. This says that there was none.</summary>
    public static bool IsCalm(this History history, TimeSpan from, TimeSpan to) =>
        !history.IsFaulty(from, to)
        && !history.Happened(from - recovery, to, Op.Pause, Op.Later)
        && !history.Happened(from - moveTime, to + moveTime, Op.Move, Op.Split, Op.Merge);

    /// <summary>Recorder: only in virtual time does code take none, so only there can a calm period be held to <see cref="Slack"/>.</summary>
    public static bool IsTimely(this History history, TimeSpan from, TimeSpan to) => history.HasVirtualTime && history.IsCalm(from, to);

    /// <summary>E4, and the recorder's limit as in <see cref="IsTimely"/>: a commit can take longer than <see cref="Slack"/>.</summary>
    public static bool MayCommitLate(this History history, TimeSpan from, TimeSpan to) => !history.HasVirtualTime || history.IsFaulty(from, to);

    /// <summary>D7: a restore or a failover between two times can have undone stored turns.</summary>
    public static bool WentBack(this History history, TimeSpan from, TimeSpan to) => history.Happened(from, to, Op.Restore, Op.Failover);

    /// <summary>D7: a restore or a failover can have undone this run.</summary>
    public static bool MayBeLost(this History history, Run run) => history.WentBack(run.Began, run.Ended + commitTime);

    /// <summary>D7: names what can have undone a run.</summary>
    public static string LossOf(this History history, Run run) =>
        history.Happened(run.Began, run.Ended + commitTime, Op.Failover) ? "failover" : "restore";

    // Calls and requests.

    /// <summary>E24: a turn whose time is up sends nothing. A process that is frozen as a turn begins reports that only afterwards,
    /// so the turn seems shorter.</summary>
    public static bool MayHaveTimedOut(this History history, Run turn)
    {
        var start = turn.Ended - TurnTimeout;
        return turn.Began <= start + Slack || history.Happened(start - Slack, start + Slack, Op.Freeze);
    }

    /// <summary>E4: a fault can repeat a call's method, and so can a move that a long call has delayed.</summary>
    public static bool MayRunAgain(this History history, Run client) =>
        client.Ended - client.Began >= shortCall || history.IsFaulty(client.Began, client.Ended);

    /// <summary>E20 and D7: a read finds an entity new after its expiry, or after a loss.</summary>
    public static bool MayFindNew(this History history, Run reader, string entity) => Expiring.Has(entity) || history.MayBeLost(reader);

    /// <summary>D7: while a fault hides the database's loss from an owner, that owner still responds from its memory.</summary>
    public static bool MaySeeLostTurn(this Evidence evidence, Run run, string entity) =>
        evidence.History.IsFaulty(run.Began, run.Ended)
        && evidence.Turns[entity].Any(turn =>
            turn is { HasReturned: true, IsCommitted: false } && turn.Began <= run.Ended && evidence.History.MayBeLost(turn));

    /// <summary>docs/reference/entity-failures.md, Failures of a call: each failure has its reason, and a fault can cause any.</summary>
    public static bool MayFail(this Evidence evidence, Run caller, Observation call)
    {
        var history = evidence.History;
        var callees = evidence.Causes[call.Path].ToList();
        if (history.IsFaulty(evidence.Causes[caller.Cause].First().Began, caller.Ended) || callees.Exists(callee => MayExplain(callee, call)))
            return true;
        return call.Failure switch
        {
            "KeyReused" => call.Op == Op.Keyed,
            "TooLarge" => callees.Exists(callee => callee.Block.Count > SmallTurn),
            "Overloaded" when call.Result.Contains("MaxQueuedTurns") => MayFindTheQueueFull(evidence, caller, call.Name),
            "Overloaded" when call.Result.Contains("undelivered messages") => callees.Exists(callee => MayFindTheOutboxFull(evidence, callee)),
            "Overloaded" when call.Result.Contains("unfinished effects") => callees.Exists(callee => MayHaveTooManyEffects(evidence, callee)),
            "Overloaded" => IsBusy(evidence, call.Name) || HasTooLittleTimeLeft(evidence, caller, call.Name),
            "TimedOut" or "Unavailable" => IsBusy(evidence, call.Name),
            "Full" => MayFindTheStoreFull(history, caller),
            // Code that runs again is stopped in this way, which the rules of reruns check. A client runs only once.
            "OutcomeUnknown" => caller.Role != Role.Client || MayHaveLostItsOutcome(evidence, call) || IsBusy(evidence, call.Name)
                || (callees.Count > 1 && history.MayTakeAnotherPath(callees)) || MayHaveOutlivedItsLease(history, caller, call),
            _ => false,
        };
    }

    /// <summary>Recorder: it cannot tell which run of a caller has caused a change, so only the last one is held to "nothing has happened".</summary>
    public static bool MayBeMadeAgain(this Evidence evidence, Run caller) =>
        evidence.Causes[caller.Cause].Count() > 1 && !(caller.IsCommitted && evidence.Causes[caller.Cause].Last() == caller);

    /// <summary>D7 and E33: a restore or a failover can lose the failure of a turn and keep its mark, so that the turn runs again.</summary>
    public static bool MayHaveLostItsFailure(this Evidence evidence, Observation call) =>
        evidence.Causes[call.Path].Any(callee => !callee.IsCommitted && evidence.History.MayBeLost(callee) && callee.Uses(Op.Call, Op.Keyed, Op.Peek));

    /// <summary>E30: a key belongs to its caller, and the model follows only the keys of the caller without a tenant.</summary>
    public static bool MayBeAnotherCallersKey(Run turn) => turn.Job.Tenant is not null;

    /// <summary>E5: the interpreter passes on the failure of its own keyed call, which has the status of a reused key.</summary>
    public static bool MayPassOnAFailure(this Evidence evidence, string request) => evidence.Causes[request].Any(run => run.Error is not "");

    /// <summary>E5: a key is forgotten after its retention.</summary>
    public static bool MayHaveForgottenKey(this History history, Run first, Run second) => history.Happened(first.Began, second.Began, Op.Later);

    /// <summary>docs/guides/idempotency.md, What the key covers: a response that could not be stored is sent anyway, with a warning.
    /// Storing fails only for a reason, such as a repeat that has superseded a delayed attempt. D7: a stored response can be lost
    /// with the database's last writes.</summary>
    public static bool MayNotBeReplayed(this History history, Response response, Run? handler, TimeSpan sent, TimeSpan arrived) =>
        (response.IsUnstored && !history.IsTimely(sent, arrived)) || (handler is not null && history.MayBeLost(handler));

    /// <summary>E12: the request's record has an owner too, which can be out of reach during a fault or a move.</summary>
    public static bool MayNotReachItsRecord(this History history, TimeSpan sent, TimeSpan arrived) => !history.IsTimely(sent, arrived);

    /// <summary>E12: a repeat takes over from an attempt that a slow move of its record has delayed for longer than its lease.</summary>
    private static bool MayHaveOutlivedItsLease(History history, Run caller, Observation call) =>
        call.Result.Contains("has taken over") && history.SingleCalls.Any(one => one.Path == caller.Cause && one.Sent + RequestLease < caller.Ended
            && !history.Responses.Any(response => response.Path == one.Path && response.Sent == one.Sent));

    /// <summary>E20: a deletion or an expiry removes the stored result of a keyed call, but still prevents its repeat.</summary>
    private static bool MayHaveLostItsOutcome(Evidence evidence, Observation call) =>
        call.Op == Op.Keyed && (Expiring.Has(call.Name) || evidence.Turns[call.Name].Any(turn => turn.IsCommitted && turn.Has(Op.Delete)));

    /// <summary>E2: a method that throws fails its call. Only a failure of its own call makes that one of a limit.</summary>
    private static bool MayExplain(Run callee, Observation call) =>
        call.Failure is "Full" or "Overloaded" ? callee.Error.StartsWith("EntityException", StringComparison.Ordinal) : callee.Error is not "";

    /// <summary>E15: an entity's methods take so long that its callers can time out.</summary>
    private static bool IsBusy(Evidence evidence, string entity) => evidence.Turns[entity].Sum(turn => (turn.Ended - turn.Began).TotalSeconds) > 10;

    /// <summary>E15: a call is declined if its caller would not wait for twice the duration of the turn before it.</summary>
    private static bool HasTooLittleTimeLeft(Evidence evidence, Run caller, string entity) => evidence.Turns[entity].Any(turn =>
        turn.Ended > caller.Began && turn.Ended <= caller.Ended && callTimeout - (turn.Ended - caller.Began) < 2 * (turn.Ended - turn.Began));

    /// <summary>E6: the messages of a turn that has sent about a hundred wait in bundles for room in the outbox, and later ones
    /// of their sender wait behind them. Returns when the last of those has begun before an attempt.</summary>
    public static TimeSpan MayWaitInBundlesUntil(Evidence evidence, Work message, Run attempt)
    {
        // A transaction has 100 values, and the turn needs some for itself.
        const int MostWithoutBundles = 80;
        var earlier = evidence.Work.Values.Where(one => one.Op == Op.Send && one.Parent!.Entity == message.Parent!.Entity && one.Parent.Id <= message.Parent.Id);
        var bundled = earlier.GroupBy(one => one.Parent).Where(turn => turn.Count() > MostWithoutBundles).SelectMany(turn => turn);
        return bundled.SelectMany(one => one.Attempts).Where(run => run.Id < attempt.Id).Select(run => run.Began).DefaultIfEmpty().Max();
    }

    /// <summary>E9: a queue holds MaxQueuedTurns turns. So more than that must have wanted the entity while the caller ran.</summary>
    private static bool MayFindTheQueueFull(Evidence evidence, Run caller, string entity)
    {
        var history = evidence.History;
        var began = evidence.Causes[caller.Cause].First().Began;
        var requests = history.Runs.Where(run => run.Began <= caller.Ended && LastRequestOf(run) >= began).Sum(run => run.CountRequestsTo(entity));
        var work = evidence.Work.Values.Count(one => one.Entity == entity && MayBePending(one, began, caller.Ended));
        // After a rewind, the entity's records come again in one delivery, whose turn finds them to be repeats.
        var getsRepeats = history.Happened(TimeSpan.Zero, caller.Ended, Op.Rewind)
            && evidence.Work.Values.Any(one => one.Op == Op.Record && one.Entity == entity);
        // Each retry or drop by an operator takes one turn for each parked item, even if that turn runs no code. A retry
        // returns when it is stored, and its turn then waits like a call.
        var commands = history.Operations.Count(one => one.Op is Op.Retry or Op.Drop && one.Began <= caller.Ended
            && one.Ended + (one.Op == Op.Retry ? callTimeout : TimeSpan.Zero) >= began);
        var parked = evidence.Work.Values.Count(one => one.Entity == entity && one.MayHaveFailed(one.Attempts.FindAll(run => run.Began <= caller.Ended)));
        // Turns of their own check whether an entity has expired, and whether a move has interrupted a turn that had made a call.
        var mayHaveMark = evidence.Turns[entity].Any(run => !run.IsCommitted && run.Uses(Op.Call, Op.Keyed) && run.Ended >= began && run.Ended <= caller.Ended);
        var checks = (Expiring.Has(entity) ? 1 : 0) + (mayHaveMark ? 1 : 0);
        return requests + work + checks + (getsRepeats ? 1 : 0) + (commands * parked) > history.Settings.Queue;

        // The recorder does not see when an interrupted run has ended, or a call that was not awaited.
        static TimeSpan LastRequestOf(Run run) =>
            run.End is null || run.Uses(Op.Abandon, Op.Within) ? run.Ended + callTimeout : run.Ended;
    }

    /// <summary>EntityOptions.MaxOutbox: an outbox holds that many messages and calls of handlers. A busy entity is slow to remove delivered ones.</summary>
    private static bool MayFindTheOutboxFull(Evidence evidence, Run turn)
    {
        var since = turn.Began - (IsBusy(evidence, turn.Entity) ? callTimeout : evidence.History.TimeToRemoveWork());
        var started = evidence.Work.Values.Where(work => work.Parent?.Entity == turn.Entity && work.Parent.Id < turn.Id);
        var messages = started.Count(work => work.Op is Op.Send or Op.Stray ? MayBePending(work, since, turn.Ended) : work.Handlers.Exists(run => run.Ended >= since));
        var notes = evidence.Turns[turn.Entity].Count(other => other.IsCommitted && other.Id < turn.Id && MayWait(other) && SendsNote(other));
        // The receiver of a message that has failed sends the call of the sender's handler.
        var failures = evidence.Work.Values.Count(work => work.Op == Op.Send && work.Entity == turn.Entity && work.Parent?.Entity != turn.Entity
            && work.Attempts.Exists(run => run.Id < turn.Id) && work.Handlers.Exists(run => run.Ended >= since));
        return messages + notes + failures >= evidence.History.Settings.Outbox;

        bool MayWait(Run sender) => sender.Ended >= since
            || evidence.History.Operations.Any(one => one.Op == Op.Pause && one.Began <= sender.Ended + Slack && one.Ended >= since);

        // The interpreter sends a turn's number to the witness if it can vanish from the state.
        static bool SendsNote(Run run) => Expiring.Has(run.Entity) || run.Has(Op.Clear) || run.Has(Op.Delete)
            || (run.Role == Role.Timer && run.Uses(Op.Call, Op.Keyed))
            || run.Cause.Contains(Instruction.WordOf(Op.OnResult)) || run.Cause.Contains(Instruction.WordOf(Op.OnFailure));
    }

    /// <summary>EntityOptions.MaxOutbox: an entity can have that many unfinished effects besides.</summary>
    private static bool MayHaveTooManyEffects(Evidence evidence, Run turn)
    {
        var since = turn.Began - evidence.History.TimeToRemoveWork();
        var effects = evidence.Work.Values.Where(work => work.Op.IsEffect() && work.Entity == turn.Entity);
        return effects.Count(work => MayBePending(work, since, turn.Ended)) >= evidence.History.Settings.Outbox;
    }

    /// <summary>Recorder: it does not see when finished work is removed from its entity.</summary>
    private static TimeSpan TimeToRemoveWork(this History history) => history.HasVirtualTime ? Slack : commitTime;

    /// <summary>ShardStoreOptions.MaxBytes: a shard holds its share of that, and at least 1 MiB. The model does not know a key's
    /// shard, so all runs together must have been able to store that much.</summary>
    private static bool MayFindTheStoreFull(History history, Run caller)
    {
        var instructions = history.Runs.Where(run => run.Began <= caller.Ended).SelectMany(run => run.OwnInstructions).Select(one => one.Instruction);
        var bytes = instructions.Sum(one => BytesPerInstruction + (one.Op is Op.Put or Op.Append or Op.Read or Op.Peek ? one.Number : 0L));
        return bytes >= Math.Max(1 << 20, ((long)history.Settings.Megabytes << 20) / history.Settings.Shards);
    }

    /// <summary>Recorder: work that was stored is pending until its last run, or for good if it has had none.</summary>
    private static bool MayBePending(Work work, TimeSpan from, TimeSpan to) =>
        !(work.Parent?.Began > to) && (work.Attempts.Count == 0 || work.Attempts.Concat(work.Handlers).Any(run => run.Ended >= from));

    // Code that runs again.

    /// <summary>Recorder: in real time, a run ends a little after its block. A request ends when its response is written, so in
    /// the simulator, a reply can still arrive at the same instant.</summary>
    public static bool MayPrecedeEndOfCaller(this History history, Run call) => history.HasVirtualTime
        ? call.Job.LateBy == TimeSpan.Zero && call.Cause.Split('.')[1].EndsWith(Instruction.WordOf(Op.Request), StringComparison.Ordinal)
        : call.Job.LateBy < TimeSpan.FromMilliseconds(150);

    /// <summary>E33: after an exception, other turns run, so code that decides by the state can make other calls. E32: only the
    /// order of calls is repeated, and not that of timers or of the thread pool. Either stops the run, and repeats no effect.</summary>
    public static bool MayTakeAnotherPath(this History history, IEnumerable<Run> runs)
    {
        var first = runs.First();
        if (first.Uses(Op.If, Op.Value) && runs.Any(run => run.Start.Found!.Value != first.Start.Found!.Value))
            return true;
        if (runs.SkipLast(1).Any(MayHaveTimedOutByItself))
            return true;
        var branches = first.Outline.Where(one => one.Op.IsConcurrent()).SelectMany(one => one.Body).SelectMany(one => one.FlattenOwn()).ToList();
        var reads = branches.Distinct<Instruction>(ReferenceEqualityComparer.Instance).Where(one => one.Op == Op.Read);
        var hasEqualReads = reads.CountBy(one => one.Name).Any(same => same.Value > 1);
        var dependsOnOrder = first.Uses(Op.Race, Op.Within) || hasEqualReads || branches.Exists(one => one.Op == Op.NewId);
        return (dependsOnOrder && branches.Exists(IsResumedFromOutside))
            || (first.Uses(Op.Parallel) && !history.HasVirtualTime);
    }

    /// <summary>E32: after a failure has ended a run, the next one holds back those that came after that call had begun. One of
    /// them can thus lose a race that it had won. That run is stopped, and repeats no effect.</summary>
    public static bool MayHoldBackARacer(this Evidence evidence, Run earlier, Run later)
    {
        if (later.HasReturned || evidence.Find(ReplayRules.ThrowerOf(earlier.Error)) is not { } cause)
            return false;
        var racers = earlier.Observations.Where(seen => seen.Path[earlier.Cause.Length..].Contains(Instruction.WordOf(Op.Race)));
        return racers.Any(seen => evidence.Find(ReplayRules.ThrowerOf(seen.Result))?.Ended >= cause.Began);
    }

    /// <summary>docs/guides/entity-calls.md, Code that runs again: a later run can get a result in time that an earlier run has
    /// not waited for. An interrupted run does not report whether that has happened.</summary>
    public static bool MayHaveTimedOutByItself(Run run) =>
        run.End is null ? run.Uses(Op.Within) : run.Observations.Any(seen => seen is { Op: Op.Within, Result: Execution.TimedOut });

    /// <summary>E32: a reply is made again if no change has followed it, so the identifiers that follow it can go to other instructions.</summary>
    public static bool MayReorderIdentifiers(this Evidence evidence, Run earlier, Observation id) =>
        earlier.Outline.Exists(one => one.Op.IsControl() && one.Has(Op.NewId)) && !evidence.HasActedOn(earlier, id);

    /// <summary>E28: the calls to one method of an entity are numbered as they are made. So one that has changed nothing can get
    /// another number, and other identifiers, if a timer or the thread pool orders its caller's branches.</summary>
    public static bool MayGetAnotherNumber(this Evidence evidence, Run earlier, Observation id) =>
        earlier is { Role: Role.Call, IsCommitted: false } && !evidence.HasActedOn(earlier, id)
        && evidence.History.Runs.FirstOrDefault(run => run.OwnInstructions.Any(one => one.Path == earlier.Job.Path))?.Outline is { } caller
        && caller.Exists(IsResumedFromOutside) && caller.Exists(one => one.Op.IsConcurrent());

    /// <summary>Recorder: a replay takes no time only in the simulator, and only if its process is not suspended.</summary>
    public static bool MayDelayReplay(this History history, Run run) => !history.HasVirtualTime || history.Happened(run.Began, run.Ended, Op.Freeze);

    /// <summary>E32: a failure stays if a call begins after the code has caught it, or in a branch that waits for a timer or the
    /// thread pool. A declared exception is not held, so a call of any branch can follow it.</summary>
    public static bool MayHaveMadeFailureFinal(Run run)
    {
        if (run.Outline.Exists(IsResumedFromOutside) && run.Outline.Exists(one => one.Op.IsConcurrent()))
            return run.End!.Calls.Count > 1;
        var followed = run.Observations.Where(seen => seen.Failure is not null && run.CallsAfter(seen).Any());
        return followed.Any(seen => seen.Failure == nameof(Op.Decline) || run.Uses(Op.Try, Op.Compensate, Op.Abandon));
    }

    /// <summary>E4: a fault can keep a run from storing its end. The next run then sends the call again as a retry, and gets
    /// the same failure from its callee.</summary>
    public static bool MayNotHaveStoredItsEnd(this History history, Run run) => history.IsFaulty(run.Ended, run.Ended + Slack);

    /// <summary>E4: the same holds if a slow move of a request's record delays its end, until a repeat takes over. That move can
    /// have begun while it ran, and have kept it from renewing its lease.</summary>
    public static bool WasTakenOverAtItsEnd(this History history, Run earlier, Run later) =>
        earlier.Role == Role.Request
        && (later.Began > earlier.Ended + Slack || later.Began > earlier.Began + RequestLease)
        && history.Responses.Any(one => one.Path == earlier.Cause && one.Sent <= earlier.Began && one.At > later.Began);

    /// <summary>E32: a reply is replayed if a call has begun after it that is not known to have changed nothing.</summary>
    public static bool MayHaveActedOn(Run run, Observation read)
    {
        // Equal reads can take each other's replies, and a run does not report a read that outlasts it.
        var first = run.Observations.FirstOrDefault(seen => seen.Op == read.Op && seen.Name == read.Name);
        if (first is null)
            return run.End is null || run.Uses(Op.Abandon, Op.Within);
        return run.CallsAfter(first).Any(path => !run.Observations.Any(seen => seen.Path == path && seen.View is not null));
    }

    /// <summary>E33: a run can have stored its end if it has thrown by itself, or has returned what a limit or an operator can reject.
    /// A crash or a move has interrupted any other run that is not committed.</summary>
    public static bool MayHaveEnded(this Evidence evidence, Run run)
    {
        var history = evidence.History;
        if (run.IsCommitted || run.End is null)
            return run.IsCommitted;
        if (!run.HasReturned)
            return !run.Error.StartsWith(nameof(TaskCanceledException), StringComparison.Ordinal) || history.MayHaveTimedOut(run);
        return run.Block.Count > SmallTurn || history.MayHaveTimedOut(run) || MayFindTheOutboxFull(evidence, run)
            || MayHaveTooManyEffects(evidence, run) || MayFindTheStoreFull(history, run)
            || history.Happened(run.Began, run.Ended + commitTime, Op.FullStore, Op.FullShard, Op.Drop)
            || history.MayTakeAnotherPath(evidence.Causes[run.Cause]);
    }

    /// <summary>E32: a timer or the thread pool continues these, and not a reply. <c>Task.WhenEach</c> always goes through the pool.</summary>
    private static bool IsResumedFromOutside(Instruction one) => one is { Op: Op.Wait or Op.Within or Op.Parallel } or { Op: Op.Race, Number: > 0 };

    /// <summary>D7: an owner can replay a lost call until it has noticed the failover. It stores nothing then.</summary>
    public static bool MayReplayLostCall(this Evidence evidence, Observation call) =>
        call.Op.IsCall() && evidence.Find(call.Result) is { IsCommitted: false } callee && evidence.History.MayBeLost(callee);

    /// <summary>docs/design/entities.md, Journals: a reply that a fault or a move has kept from being stored is asked for again, which can fail.
    /// E24 and E20: a run records no reply after its timeout, so the callee has the only copy. It can be too busy to give that, and
    /// its deletion removes it.</summary>
    public static bool MayLackRecordedReply(this History history, Run earlier, Run later, Observation repeat) =>
        (repeat.MayHaveRun && !history.IsCalm(earlier.Began, later.Ended))
        || (earlier.Ended - earlier.Began > TurnTimeout && repeat is { MayHaveRun: true, Failure: "Overloaded" })
        || (earlier.Ended - earlier.Began > TurnTimeout && repeat.Result.EndsWith("removed when the entity was deleted.", StringComparison.Ordinal));
}
