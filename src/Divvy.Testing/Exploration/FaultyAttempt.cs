using System.Diagnostics;
using Divvy.Entities.Protocol;

namespace Divvy.Testing;

/// <summary>One attempt of an effect, with the steps inside it: points, HTTP requests and callbacks. Thread-safe.
/// </summary>
/// <remarks>A crash inside an attempt throws instead of halting it. A real crash closes the connections of the process,
/// so an open transaction must release its locks. Each later step of the attempt throws too, so that a catch block
/// cannot clean up what a real crash would leave behind.</remarks>
internal sealed class FaultyAttempt(FaultyCluster cluster, TestInstance instance, Step step, Action<Fault> crash)
{
    /// <summary>How long a result waits for early callbacks, whose handlers might themselves wait for it.</summary>
    private static readonly TimeSpan maxDelay = TimeSpan.FromSeconds(3);

    private readonly Lock gate = new();
    private readonly List<(Fault Fault, Func<Task> Send)> earlyCallbacks = [];
    private volatile bool hasEnded;

    public Step Step => step;

    public bool HasCrashed => instance.IsDown;

    private RunLog Log => cluster.Log;

    /// <summary>Runs the effect's method, and then the callbacks that overtake its result.</summary>
    public async Task<EntityReply> RunAsync(Func<Task<EntityReply>> invoke)
    {
        cluster.Attempt.Value = this;
        var reply = await invoke().ConfigureAwait(false);
        cluster.Attempt.Value = null;
        lock (gate)
            hasEnded = true;
        foreach (var (fault, send) in earlyCallbacks)
            await OvertakeAsync(fault, send).ConfigureAwait(false);
        return reply;
    }

    /// <summary>False: the callback is to arrive at its usual time.</summary>
    public bool TryQueueEarly(Func<Task> send)
    {
        lock (gate)
        {
            if (hasEnded || Log.Reach(Steps.OfCallback(step)).Fault is not { } fault)
                return false;
            earlyCallbacks.Add((fault, send));
            return true;
        }
    }

    /// <summary>Numbers a part of the attempt, and returns the fault that is planned for it. Code that the attempt has
    /// left running has no steps.</summary>
    public Fault? Reach(Step part, string text)
    {
        if (hasEnded || HasCrashed)
            return null;
        var (reached, fault) = Log.Reach(part);
        Log.Add($"{reached} {text}");
        return fault;
    }

    /// <exception cref="IOException">The point has got a fault, or the instance has crashed.</exception>
    public void ReachPoint(string name)
    {
        var fault = Reach(Steps.OfPoint(step, name), "is reached");
        if (fault is not null)
            Inject(fault);
        if (fault is not null || HasCrashed)
            throw new IOException($"The test has failed the effect at the point '{name}'.");
    }

    /// <summary>Records a fault, and crashes the instance if that is the fault.</summary>
    public void Inject(Fault fault)
    {
        if (fault.NeedsInstance)
            crash(fault);
        else
            Log.NoteInjected(fault);
    }

    private async Task OvertakeAsync(Fault fault, Func<Task> send)
    {
        Log.NoteInjected(fault);
        var start = Stopwatch.GetTimestamp();
        var sending = Task.Run(send);
        // The scenario gets the callback's exception when it settles.
        cluster.LateRequests.Enqueue(() => sending);
        await sending.WaitAsync(maxDelay).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // The callback can reach the effect's entity through messages.
        while (cluster.Work.HasDueMessages(cluster.Clock.NowMs) && Stopwatch.GetElapsedTime(start) < maxDelay)
            await Task.Delay(1).ConfigureAwait(false);
    }
}
