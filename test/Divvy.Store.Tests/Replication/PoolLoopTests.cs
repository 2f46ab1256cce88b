using Divvy.Store.Replication;

namespace Divvy.Store.Tests.Replication;

public sealed class PoolLoopTests
{
    private static readonly TimeSpan patience = TimeSpan.FromMinutes(1);

    private readonly TaskCompletionSource<Exception> failure = new();

    [Fact]
    public async Task Wake_AfterTheStepHasLooked_BringsAnotherStep()
    {
        var (steps, again) = (0, new TaskCompletionSource());
        PoolLoop loop = null!;
        using var owned = loop = new PoolLoop(() =>
        {
            if (++steps == 1)
                loop.Wake();
            else
                again.TrySetResult();
            return false;
        }, failure.SetResult);

        loop.Wake();

        await again.Task.WaitAsync(patience);
    }

    [Fact]
    public async Task Work_OfManySteps_IsDoneInSeveralTurns()
    {
        // The pool clears an async local between two work items.
        var (inTurn, seen, done) = (new AsyncLocal<int>(), new List<int>(), new TaskCompletionSource());
        using var loop = new PoolLoop(() =>
        {
            seen.Add(++inTurn.Value);
            return seen.Count < 100 || !done.TrySetResult();
        }, failure.SetResult);

        loop.Wake();

        await done.Task.WaitAsync(patience);
        seen.Max().ShouldBe(PoolLoop.StepsPerTurn);
    }

    [Fact]
    public async Task Dispose_DuringAStep_WaitsForItAndAllowsNoOther()
    {
        var (begun, steps) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), 0);
        using var mayEnd = new ManualResetEventSlim();
        var loop = new PoolLoop(() =>
        {
            begun.TrySetResult();
            mayEnd.Wait(patience);
            return Interlocked.Increment(ref steps) < 1_000;
        }, failure.SetResult);
        loop.Wake();
        await begun.Task.WaitAsync(patience);

        var disposing = new Thread(loop.Dispose);
        disposing.Start();
        SpinWait.SpinUntil(() => disposing.ThreadState != ThreadState.Running, patience);
        disposing.IsAlive.ShouldBeTrue();
        mayEnd.Set();
        disposing.Join();

        steps.ShouldBe(1);
    }

    [Fact]
    public async Task Step_Throws_IsHandedOn()
    {
        using var loop = new PoolLoop(() => throw new IOException("broken"), failure.SetResult);

        loop.Wake();

        (await failure.Task.WaitAsync(patience)).Message.ShouldBe("broken");
    }
}
