using Divvy.Client.Containment;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Tests.Containment;

public sealed class RunQueueTests
{
    private readonly HashSet<string> suspects = ["x", "y"];
    private readonly RunQueue queue;
    private long nowMs = 100_000;

    public RunQueueTests() => queue = new(() => nowMs, work => suspects.Contains(work.Key));

    [Fact]
    public void Next_OtherWork_SharesOneWrite_AndBeginsAfterIt()
    {
        RecordedRun[] runs = [Add("a"), Add("b")];

        var (list, release) = queue.Next()!.Value;

        list.Running.Count.ShouldBe(2);
        runs.ShouldAllBe(run => !run.Permitted.IsCompleted);
        release();
        runs.ShouldAllBe(run => run.Permitted.IsCompleted);
    }

    [Fact]
    public void Next_OverlappingLoads_NeedOneWriteBeforeAndOneAfter()
    {
        queue.BeginLoad(new("1"));
        queue.Next()!.Value.List.IsLoading.ShouldBeTrue();
        queue.BeginLoad(new("2"));
        queue.EndLoad(new("1"));
        Step(afterMs: 1000).ShouldBeNull();

        queue.EndLoad(new("2"));

        queue.Next()!.Value.List.IsLoading.ShouldBeFalse();
    }

    [Fact]
    public void Next_AfterOtherWorkHasEnded_RemovesItSoon()
    {
        var run = Add("a");
        Step();

        run.Dispose();

        Step().ShouldBeNull();
        queue.DependsOnTime.ShouldBeTrue();
        Step(afterMs: 50).ShouldBe("0 others");
        queue.DependsOnTime.ShouldBeFalse();
    }

    [Fact]
    public void List_MarksWorkThatRunsInOneCall()
    {
        Add("a");
        queue.Add(new(queue, [new WorkName { Key = "b" }, new WorkName { Key = "c" }]));
        Step();

        queue.List().Running.Select(work => work.IsInBatch).ShouldBe([false, true, true]);
    }

    [Fact]
    public void Next_Suspects_ExecuteAlone_AndTakeTurnsWithOtherWork()
    {
        var first = Add("x");
        Add("y");
        var other = Add("a");

        Step().ShouldBe("0 others, x executes");
        Step().ShouldBeNull();
        first.Dispose();
        Step().ShouldBe("1 others");
        Step().ShouldBeNull();
        other.Dispose();
        Step().ShouldBe("0 others, y executes");
    }

    [Fact]
    public void Next_ASuspectThatBlocks_HoldsUpNobodyForLong()
    {
        Add("x");
        Add("y");
        Add("a");
        Step();

        Step(afterMs: 1000).ShouldBe("1 others, x executes");
        Step(afterMs: 4000).ShouldBe("1 others, x executes, y executes");
    }

    [Fact]
    public void Next_ASuspectThatAwaitsAnother_IsWaiting_AndContinuesOnlyAfterAWrite()
    {
        var caller = Add("x");
        Step();
        ExecutionContext.Run(ExecutionContext.Capture()!, _ => caller.Enter(), null);
        var callee = Add("y");
        var hasContinued = false;

        Step(afterMs: 25).ShouldBe("0 others, x waits");
        Step(afterMs: 2000).ShouldBe("0 others, x waits, y executes");
        queue.Resume(caller, () => hasContinued = true);
        Step().ShouldBeNull();
        callee.Dispose();
        hasContinued.ShouldBeFalse();

        Step().ShouldBe("0 others, x executes");
        hasContinued.ShouldBeTrue();
    }

    [Fact]
    public void Next_AfterASuspectIsCleared_RunsItsCopiesTogether()
    {
        RecordedRun[] copies = [Add("x"), Add("x"), Add("x")];
        Step();

        suspects.Clear();
        copies[0].Dispose();

        Step().ShouldBe("2 others");
    }

    private RecordedRun Add(string key)
    {
        var run = new RecordedRun(queue, [new WorkName { Key = key }]);
        queue.Add(run);
        return run;
    }

    private string? Step(long afterMs = 0)
    {
        nowMs += afterMs;
        if (queue.Next() is not var (list, release))
            return null;
        release();
        return $"{list.Running.Count} others" + string.Concat(list.Trials.Select(one => $", {one.Work.Key} {(one.IsExecuting ? "executes" : "waits")}"));
    }
}
