using Divvy.Programs.Language;
using Divvy.Programs.Recording;
using static Divvy.Simulation.Tests.Programs.HistoryBuilder;
using static Divvy.Simulation.Tests.Programs.ReferenceModelTests;

namespace Divvy.Simulation.Tests.Programs;

/// <summary>The model's rules for code that runs again. As in <see cref="ReferenceModelTests"/>, two histories differ in one point.</summary>
public sealed class RunRulesTests
{
    [Fact]
    public void Check_OtherArgumentsWithTheSameState_IsFound() => Finds("a result that a call depends on is not replayed", (history, isWrong) =>
    {
        var sender = history.Call("a", "send b { value; call c }");
        var callee = history.Calls(history.Follow(sender, Role.Message, fails: true), index: 1);
        history.View = history.View with { Value = isWrong ? 0 : 1 };
        var later = history.Follow(sender, Role.Message, fails: true);
        history.View = history.View with { Value = 0 };
        later.End = later.End! with { Observations = [new(callee.Cause, Op.Call, "c", "") { Input = " value=1", Failure = "OutcomeUnknown" }] };
        history.Park(later);
    });

    [Fact]
    public void Check_FailureIsReplayedWithoutACompensation_IsFound() => Finds("the failure that has ended a run is replayed", (history, isWrong) =>
    {
        var sender = history.Call("a", isWrong ? "send b { together { call c; call d } }" : "send b { compensate { call c; call d } }");
        var earlier = history.Follow(sender, Role.Message, fails: true);
        var failed = history.Calls(earlier, fails: true);
        history.Calls(earlier, index: 1);
        var later = history.Follow(sender, Role.Message, fails: true);
        earlier.End = earlier.End! with { Error = failed.Error };
        later.End = later.End! with { Error = failed.Error };
        history.Park(later);
    });

    [Fact]
    public void Check_CallSucceedsAfterItsCompensation_IsFound() => Finds("a call has taken effect after its failure was acted on", (history, isWrong) =>
    {
        var sender = history.Call("a", "send b { compensate { call c; call d } }");
        var earlier = history.Follow(sender, Role.Message, fails: true);
        history.Calls(earlier, fails: true);
        if (isWrong)
            history.Calls(earlier, index: 1);
        history.Calls(history.Follow(sender, Role.Message));
    });

    [Fact]
    public void Check_TurnOvertakesOneThatACrashHasInterrupted_IsFound() => Finds("a turn has overtaken one that was half done", (history, isWrong) =>
    {
        var sender = history.Call("a", "send b { call c }");
        var first = history.Follow(sender, Role.Message, fails: true);
        var callee = history.Calls(first);
        first.End = isWrong ? null : first.End;
        history.Call("b");
        Gets(history.Follow(sender, Role.Message), callee);
    });

    [Fact]
    public void Check_InterruptedCallIsNotFinished_IsFound() => Finds("a turn that was half done has not run again", (history, isWrong) =>
    {
        var turn = history.Call("a", "call b", fails: true);
        history.Calls(turn, fails: !isWrong);
        turn.End = null;
    });

    [Fact]
    public void Check_HalfDoneTimerIsCancelledInSilence_IsFound() => Finds("pending work that was half done has vanished", (history, isWrong) =>
    {
        var setter = history.Call("a", "after t { call b }");
        history.View = history.View with { Timers = ["t"] };
        var occurrence = history.Follow(setter, Role.Timer, fails: true);
        history.Call("a", "disarm t");
        history.View = history.View with { Timers = [] };
        history.Calls(occurrence);
        if (!isWrong)
            history.Park(occurrence);
    });

    [Fact]
    public void Check_ReplacedTimerLosesADueOccurrence_IsFound() => Finds("setting a timer again has lost an occurrence that was due", (history, isWrong) =>
    {
        history.Call("a", isWrong ? "every t 500" : "every t 5000");
        history.View = history.View with { Timers = ["t"] };
        history.Call("a", "every t 1000");
    });

    [Fact]
    public void Check_DropDoesNotRunTheHandler_IsFound() => Finds("the handler of dropped work has not run", (history, isWrong) =>
    {
        var sender = history.Call("a", "stray b { onfailure }");
        history.Perform(Op.Drop);
        if (!isWrong)
            history.Follow(sender, Role.Failure, change: start => start with { IsCancelled = true });
    });
}
