using Divvy.Client.Etcd;
using Divvy.Coordination.Layout;
using Divvy.Coordination.Mirror;
using Divvy.Coordination.Timing;
using Divvy.Core.Assignment;
using Divvy.Core.Identity;
using Divvy.Core.Planning;

namespace Divvy.Coordination.Control;

/// <summary>Stands for election in one namespace and, when elected, plans it.</summary>
/// <remarks>
/// <para>Problem: exactly one server should spend a namespace's budget of moves, another should go on soon after it
/// dies, and neither may be needed for safety. So each server runs this loop for each namespace; the election lets one
/// of them lead; and every write of a leader compares, in its transaction, that its leader key is still the one it was
/// elected with. Two servers that both believe to lead can propose the same step twice, and the record's own compare
/// lets one through (R6): the guard protects budgets, never ownership.</para>
/// <para>A leader wakes on changes of the mirror that may change a plan, waits a moment so that changes that come
/// together are planned together, decides (<see cref="ControllerRound"/>, pure), commits in transactions of bounded
/// size, waits until the mirror shows what it committed, and looks again. It remembers nothing that its successor
/// needs: deadlines start anew, which makes a move longer at worst, and who fails every server learns by itself.</para>
/// <para>Failures: the store does not answer: leadership ends when the lease cannot be relied on any more, owners keep
/// their shards. The process stands still: its lease ends, its guard fails. A plan that breaks a rule of
/// <see cref="PlanChecker"/>: nothing of it is committed and the log says what is wrong.</para>
/// </remarks>
internal sealed class NamespaceController(string space, ControllerServices services)
{
    /// <summary>How often a leader looks although nothing changed, for deadlines while moves are under way and for
    /// steps that were refused.</summary>
    public static readonly TimeSpan DeadlineInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>The same when nothing is under way.</summary>
    public static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(5);

    /// <summary>How many times as long as a plan took nothing is planned for the sake of loads alone.</summary>
    private const int LoadPlanPause = 20;

    /// <summary>How many times as long as a look took there is none after it.</summary>
    private const int LookPause = 2;

    /// <summary>A cold start waits for instances that come one after the other at most this many settle
    /// delays.</summary>
    private const int MaxSettleDelays = 5;

    /// <summary>From this size a plan gets a thread of its own: heartbeats need those of the pool meanwhile.</summary>
    private const int OwnThreadShards = 20_000;

    private readonly ChangeSignal changed = new();
    private readonly Reshaper reshaper = new(space, services);
    private readonly PlanCommitter committer = new(space, services, DeadlineInterval);
    private readonly LoadPatience patience = new();
    private readonly MonotonicClock clock = new(services.Time);
    private volatile bool leads;
    private volatile bool hasUnplannedLoads;
    private bool upset;
    private PlanRemainder? remainder;
    private long restUntilMs;
    private long lastPlanMs;
    private long lastPlanTookMs;

    public bool Leads => leads;

    /// <summary>Runs on the mirror's loop.</summary>
    public void Observe(NamespaceDelta change)
    {
        if (leads)
        {
            foreach (var instance in change.Instances)
                ReportEnd(change, instance);
        }
        if (change.UpsetsPlans)
            Volatile.Write(ref upset, true);
        if (change.ConcernsPlanning || (change.ConcernsLoads && leads && MayPlanForLoads()))
            changed.Raise();
        else if (change.ConcernsLoads && leads)
            hasUnplannedLoads = true;
    }

    /// <summary>Loads change all the time: they have a large namespace planned no more often than leaves the server
    /// free for other things. What is passed over here is seen by a later look.</summary>
    private bool MayPlanForLoads() =>
        clock.NowMs - Volatile.Read(ref lastPlanMs) >= LoadPlanPause * Volatile.Read(ref lastPlanTookMs);

    /// <summary>Stands for election again and again until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var backoff = new Backoff(services.Time);
        var failing = false;
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                await services.Mirror.WaitUntilAsync(state => state.Find(space) is not null, cancellationToken)
                    .ConfigureAwait(false);
                await StandAsync(cancellationToken).ConfigureAwait(false);
                backoff.Reset();
                failing = false;
            }
            catch (EtcdException failure)
            {
                services.Metrics.StoreError("election");
                if (!failing)
                    services.Logger.ElectionFailing(space, failure.Message);
                failing = true;
                await backoff.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private async Task StandAsync(CancellationToken cancellationToken)
    {
        var lease = await services.Lease.GetAsync(cancellationToken).ConfigureAwait(false);
        using var reliable = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, lease.Lost);
        var election = new LeaderElection(services.Store, services.Layout.Election(space));
        try
        {
            var value = StoreCodec.Encode(new LeaderRecord(services.Options.ServerId) { IssuesCredentials = true });
            var key = await election.CampaignAsync(value, lease.LeaseId, reliable.Token).ConfigureAwait(false);
            services.Logger.BecameLeader(space, services.Options.ServerId, key.Key);
            leads = true;
            await LeadAsync(key, reliable.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The lease is lost: stand again with another.
        }
        finally
        {
            if (leads)
                services.Logger.LostLeadership(space, services.Options.ServerId);
            leads = false;
            if (services.Mirror.Current.Find(space) is null)
                await election.WithdrawAsync(lease.LeaseId, CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>Plans until this server does not lead any more or the namespace is gone.</summary>
    private async Task LeadAsync(LeaderKey key, CancellationToken cancellationToken)
    {
        // Once the mirror shows every predecessor gone, it also shows every move that they began.
        var elected = new Revision(key.CreateRevision);
        var snapshot = await services.Mirror.WaitUntilAsync(
            state => state.Revision >= elected && state.Get(space).Candidates.Values.All(one => one.Created >= elected),
            cancellationToken).ConfigureAwait(false);
        var options = snapshot.Get(space).Config?.ToDeadlines();
        var deadlines = new MoveDeadlines(options ?? new MoveDeadlinesOptions());
        var seen = snapshot.Get(space);
        var fresh = true;
        var occasion = new PlanningOccasion(IdleInterval);
        remainder = null;
        while (snapshot.Get(space) is { Config: { } config } now)
        {
            // A record that is gone has no deadline any more.
            deadlines.KeepOnly(now.Shards.ContainsKey);
            if (config.ToDeadlines() is { } configured && configured != options)
                (options, deadlines) = (configured, new MoveDeadlines(configured));
            if (ControllerRound.IsColdStart(now))
                snapshot = await SettleAsync(cancellationToken).ConfigureAwait(false);
            else if (ControllerRound.MayWaitForMore(seen, now))
                snapshot = await WaitForMoreAsync(now, cancellationToken).ConfigureAwait(false);
            seen = snapshot.Get(space);
            var nowMs = clock.NowMs;
            var unwell = services.Health.TakeChanges(space);
            if (unwell || remainder?.Lasts(seen, nowMs) == false)
                remainder = null;
            fresh |= patience.TryConfirm(nowMs);
            var plan = remainder is null && occasion.TryTake(unwell || fresh, nowMs, seen.Shards.Count);
            var round = await RoundAsync(key, snapshot, deadlines, plan, cancellationToken).ConfigureAwait(false);
            if (round == RoundOutcome.Deposed)
                return;

            // A step that was refused is not tried again before the mirror shows why, or a while has passed: a mirror
            // that is behind would lead to the same step over and over.
            var stepped = round == RoundOutcome.Stepped;
            var soon = stepped || deadlines.Count > 0 || services.Health.IsWaiting(space) || patience.IsWaiting;
            var longest = soon ? DeadlineInterval : IdleInterval;
            var isChanged = await changed.WaitAsync(longest, services.Time, cancellationToken).ConfigureAwait(false);
            // What was not planned because an earlier plan was followed is still to be.
            fresh = isChanged || stepped || (fresh && !plan);
            if (PauseBeforeLook() is { Ticks: > 0 } pause)
                await Task.Delay(pause, services.Time, cancellationToken).ConfigureAwait(false);
            // Read before the snapshot: a change that comes between the two is in both.
            if (Interlocked.Exchange(ref upset, false))
                remainder = null;
            fresh |= MayPlanForLoads() && Interlocked.Exchange(ref hasUnplannedLoads, false);
            snapshot = services.Mirror.Current;
        }
    }

    /// <summary>Changes that come together are looked at together; and where a look takes long, it is not taken so
    /// often that nothing else gets done.</summary>
    private TimeSpan PauseBeforeLook()
    {
        var rest = TimeSpan.FromMilliseconds(Math.Min(restUntilMs - clock.NowMs, DeadlineInterval.TotalMilliseconds));
        return rest > services.Options.PlanDelay ? rest : services.Options.PlanDelay;
    }

    /// <summary>Waits until no further instance came for a while.</summary>
    private async Task<StoreSnapshot> SettleAsync(CancellationToken cancellationToken)
    {
        for (var delay = 0; delay < MaxSettleDelays && services.Options.IsOnlyNode?.Invoke() != true; delay++)
        {
            var before = services.Mirror.Current.Get(space).Instances.Count;
            await Task.Delay(services.Options.SettleDelay, services.Time, cancellationToken).ConfigureAwait(false);
            if (services.Mirror.Current.Get(space).Instances.Count == before)
                break;
        }
        return services.Mirror.Current;
    }

    /// <summary>Waits as well, but no longer than until a shard or an instance goes or comes that cannot
    /// wait.</summary>
    private async Task<StoreSnapshot> WaitForMoreAsync(NamespaceSnapshot now, CancellationToken cancellationToken)
    {
        for (var delay = 0; delay < MaxSettleDelays; delay++)
        {
            using var enough = new CancellationTokenSource(services.Options.SettleDelay, services.Time);
            using var both = CancellationTokenSource.CreateLinkedTokenSource(enough.Token, cancellationToken);
            try
            {
                var known = now;
                return await services.Mirror.WaitUntilAsync(
                    state => !ControllerRound.OnlyGained(known, state.Get(space)), both.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                var then = services.Mirror.Current.Get(space);
                if (then.Instances.Count == now.Instances.Count)
                    break;
                now = then;
            }
        }
        return services.Mirror.Current;
    }

    /// <summary>One look and what follows from it.</summary>
    private async Task<RoundOutcome> RoundAsync(
        LeaderKey key, StoreSnapshot snapshot, MoveDeadlines deadlines, bool plan, CancellationToken cancellationToken)
    {
        if (plan && await ReshapeAsync(key, snapshot.Get(space), cancellationToken).ConfigureAwait(false))
            snapshot = services.Mirror.Current;
        var now = snapshot.Get(space);
        if (now.Config is null)
            return RoundOutcome.Idle;
        var startMs = clock.NowMs;
        var decision = plan
            ? await PlanAsync(now, snapshot.Revision, deadlines).ConfigureAwait(false)
            : remainder is not null
            ? ControllerRound.GoOn(now, deadlines, services.Health.At(space), clock.NowMs, remainder)
            : ControllerRound.DecideWhatIsDue(now, deadlines, clock.NowMs);
        restUntilMs = clock.NowMs + (LookPause * (clock.NowMs - startMs));
        Report(decision, now);
        if (decision.Steps.Count > 0)
        {
            return await committer.CommitAsync(key, now, decision.Steps, cancellationToken).ConfigureAwait(false)
                ? RoundOutcome.Stepped
                : RoundOutcome.Deposed;
        }
        if (!plan)
            return RoundOutcome.Idle;
        if (now is { Config.Deleting: true, Shards.Count: 0 })
            await services.Removal.FinishAsync(now, key, cancellationToken).ConfigureAwait(false);
        else
            await services.History.TrimAsync(now, key, cancellationToken).ConfigureAwait(false);
        return RoundOutcome.Idle;
    }

    /// <summary>What is split and merged, before it is planned who owns what.</summary>
    private async Task<bool> ReshapeAsync(
        LeaderKey key, NamespaceSnapshot now, CancellationToken cancellationToken)
    {
        try
        {
            return await reshaper.RunAsync(now, key, clock.NowMs, cancellationToken).ConfigureAwait(false);
        }
        catch (EtcdException failure)
        {
            services.Metrics.StoreError("commit");
            services.Logger.CommitFailed(space, failure.Message);
            await committer.CatchUpAsync(cancellationToken).ConfigureAwait(false);
            return true;
        }
    }

    private Task<RoundDecision> PlanAsync(NamespaceSnapshot now, Revision revision, MoveDeadlines deadlines) =>
        Math.Max(now.Config!.Shards, now.Shards.Count) < OwnThreadShards
            ? Task.FromResult(Plan(now, revision, deadlines))
            : Task.Factory.StartNew(
                () => Plan(now, revision, deadlines), default, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private RoundDecision Plan(NamespaceSnapshot now, Revision revision, MoveDeadlines deadlines)
    {
        var start = services.Time.GetTimestamp();
        var decision = ControllerRound.Decide(
            now, revision, deadlines, services.Health.At(space), clock.NowMs, reshaper.Joins, !patience.MayTrust);
        var isMoving = decision.Steps.Count > 0 || !now.Unsettled.IsEmpty;
        patience.Note(decision.Report?.AreLoadsUneven == true, isMoving, clock.NowMs);
        var took = services.Time.GetElapsedTime(start);
        services.Metrics.Planned(space, took);
        if (decision is { Report: { } report, Violations.IsEmpty: true } && reshaper.Joins.Count == 0
            && PlanRemainder.IsWorthIt(now, report))
            remainder = new PlanRemainder(now, report, clock.NowMs);
        Volatile.Write(ref lastPlanTookMs, (long)took.TotalMilliseconds);
        Volatile.Write(ref lastPlanMs, clock.NowMs);
        return decision;
    }

    private void Report(RoundDecision decision, NamespaceSnapshot now)
    {
        foreach (var wait in decision.Waits)
            services.Logger.MoveWaits(space, wait.Message);
        if (!decision.Violations.IsEmpty)
        {
            services.Logger.PlanRefused(
                space, string.Join("; ", decision.Violations.Take(10).Select(violation => violation.ToString())));
        }
        if (decision.Report is { } report && decision.Steps.Count > 0)
        {
            services.Logger.Planned(
                space, now.Instances.Count, report.Assignments, report.Takeovers, report.Moves, report.DeferredMoves,
                report.Unplaceable.Length);
        }
    }

    private void ReportEnd(NamespaceDelta change, InstanceChange instance)
    {
        if (instance.Before is not { } before || instance.After?.Ref == before.Ref)
            return;
        var owned = change.Before.ShardsOf(before.Ref.Session)
            .Count(shard => change.Before.Shards[shard].Record.Owner == before.Ref);
        if (before.Record.Status == ServiceStatus.Draining || services.Departures.Contains(before.Ref.Session))
            services.Logger.InstanceLeft(before.Ref, space);
        else
            services.Logger.InstanceUnhealthy(before.Ref, space, services.Time.GetUtcNow(), owned);
    }

    private enum RoundOutcome
    {
        Idle,
        Stepped,

        /// <summary>This server does not lead any more.</summary>
        Deposed,
    }
}
