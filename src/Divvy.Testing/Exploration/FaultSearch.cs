using System.Diagnostics;

namespace Divvy.Testing;

/// <summary>Runs a scenario with one set of faults after another, until a run fails. Not thread-safe.</summary>
internal sealed class FaultSearch(Func<ScenarioRun, Task> scenario, ExplorationOptions options) : IAsyncDisposable
{
    private const int MaxSteps = 1000;

    /// <summary>A crashed application can take a second to stop, so the next runs start meanwhile.</summary>
    private const int MaxStopping = 8;

    private readonly Queue<Task> stopping = [];
    private readonly HashSet<string> usualProblems = [];
    private readonly List<string> runs = [];
    private readonly RequestPriority priority = new();
    private int missed;

    public async Task<ExplorationResult> RunAsync()
    {
        var replay = options.Replay is null ? null : Fault.Parse(options.Replay);
        var first = await RunWithoutFaultsAsync("The scenario fails without a fault.").ConfigureAwait(false);
        await (replay is null ? ExploreAsync(first) : ReplayAsync(replay)).ConfigureAwait(false);
        return new(runs, missed);
    }

    public ValueTask DisposeAsync() => new(Task.WhenAll(stopping));

    private async Task ExploreAsync(RunLog first)
    {
        var headline = "The scenario fails when it runs again without a fault. Create its fakes inside the scenario.";
        var second = await RunWithoutFaultsAsync(headline).ConfigureAwait(false);
        var planner = new FaultPlanner(StepsToPlan(first), StepsToPlan(second));
        if (planner.Singles.Count == 0 || first.Steps.Count > MaxSteps)
        {
            var cause = $"It needs 1 to {MaxSteps} commits, effects and keyed requests that happen in every run. Its"
                + $" first run had {first.Steps.Count}, and its second {second.Steps.Count}.";
            throw FailureReport.Of(second, "The scenario cannot be explored.", cause);
        }

        foreach (var fault in planner.Singles)
        {
            var run = await CheckAsync([fault]).ConfigureAwait(false);
            planner.Learn(fault, StepsToPlan(run));
        }

        foreach (var plan in planner.Combine(options.Seed).Take(options.Combinations))
            await CheckAsync(plan).ConfigureAwait(false);
    }

    /// <summary>Only planning depends on the options, so the line of a replay works without them.</summary>
    private List<Step> StepsToPlan(RunLog run) => [.. run.Steps.Select(step => ParkingPolicy.Limit(step, options))];

    private async Task ReplayAsync(List<Fault> plan)
    {
        var run = await CheckAsync(plan).ConfigureAwait(false);
        if (plan.Except(run.Injected).FirstOrDefault() is { } unused)
        {
            var steps = string.Join(", ", run.Steps.Select(step => step.Id));
            throw new ArgumentException($"Replay has '{unused}', which fits no step of the run. It had {steps}.");
        }
    }

    private async Task<RunLog> RunWithoutFaultsAsync(string headline)
    {
        var run = await RunOnceAsync([]).ConfigureAwait(false);
        usualProblems.UnionWith(run.Problems);
        return run.Thrown is null ? run : throw FailureReport.Of(run, headline, run.Thrown.Message);
    }

    private async Task<RunLog> CheckAsync(IReadOnlyList<Fault> plan)
    {
        var run = await RunOnceAsync(plan).ConfigureAwait(false);
        runs.Add(Fault.Format(plan));
        missed += plan.Count - run.Injected.Count;
        if (FailureOf(run) is null)
            return run;
        if (options.Replay is null)
            run = await ShrinkAsync(run).ConfigureAwait(false);
        var headline = run.Injected.Count == 0
            ? "The scenario sometimes fails without a fault. Await SettleAsync before you check a result."
            : $"The scenario fails with {string.Join(", and ", run.Injected.Select(fault => fault.Description))}.";
        throw FailureReport.Of(run, headline, FailureOf(run)!);
    }

    /// <summary>Leaves out each fault that the failure does not need.</summary>
    private async Task<RunLog> ShrinkAsync(RunLog failed)
    {
        foreach (var fault in failed.Injected)
        {
            if (failed.Injected.Count <= 1)
                break;
            var run = await RunOnceAsync([.. failed.Injected.Except([fault])]).ConfigureAwait(false);
            if (FailureOf(run) is not null)
                failed = run;
        }

        return failed;
    }

    private string? FailureOf(RunLog run) => run.Thrown?.Message ?? run.Problems.Except(usualProblems).FirstOrDefault();

    private async Task<RunLog> RunOnceAsync(IReadOnlyList<Fault> plan)
    {
        if (stopping.Count == MaxStopping)
            await stopping.Dequeue().ConfigureAwait(false);
        var log = new RunLog(plan);
        var cluster = new FaultyCluster(log, priority, options.IgnoredStatics);
        try
        {
            await PlayAsync(cluster).ConfigureAwait(false);
            await cluster.FinishAsync().ConfigureAwait(false);
            log.End(null);
        }
        catch (Exception thrown)
        {
            log.End(cluster.FindStaticState() ?? thrown);
        }

        stopping.Enqueue(cluster.DisposeAsync().AsTask());
        return log;
    }

    private async Task PlayAsync(FaultyCluster cluster)
    {
        var played = Task.Run(() => scenario(new(cluster)));
        await Task.WhenAny(played, cluster.Started).ConfigureAwait(false);
        var timeout = played.IsCompleted || Debugger.IsAttached
            ? Timeout.InfiniteTimeSpan
            : cluster.Cluster.Options.Timeout;
        await played.WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!played.IsCompleted)
            throw new TimeoutException($"The run has not ended within {timeout}, which is TestClusterOptions.Timeout.");
        await played.ConfigureAwait(false);
    }
}
