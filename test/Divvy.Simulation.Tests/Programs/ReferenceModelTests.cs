using Divvy.Programs.Language;
using Divvy.Programs.Recording;
using static Divvy.Simulation.Tests.Programs.HistoryBuilder;

namespace Divvy.Simulation.Tests.Programs;

/// <summary>Each test writes two histories that differ in one point. The model must allow the one, and name the problem
/// of the other. Mutants show the remaining rules on the product itself.</summary>
public sealed class ReferenceModelTests
{
    private static readonly TimeSpan minute = TimeSpan.FromMinutes(1);

    [Fact]
    public void Check_FailedTurnInTheState_IsFound() => Finds("a turn that has not returned is stored", (history, isWrong) =>
    {
        var turn = history.Call("a", fails: true);
        history.Heads["a"] = isWrong ? turn.Id : 0;
    });

    [Fact]
    public void Check_LostUpdate_IsFound() => Finds("a turn has not found the last state", (history, isWrong) =>
    {
        var first = history.Call("a");
        history.Heads["a"] = isWrong ? 0 : first.Id;
        history.Call("a");
    });

    [Fact]
    public void Check_MessageOfAFailedTurn_IsFound() => Finds("work has run whose turn is not stored", (history, isWrong) =>
        history.Follow(history.Call("a", "send b", fails: isWrong), Role.Message));

    [Fact]
    public void Check_AcknowledgedCallLostWithoutARestore_IsFound() => Finds("an acknowledged call is not stored", (history, isWrong) =>
    {
        var client = history.Client("call a");
        var turn = history.Follow(client, Role.Call);
        Sees(client, turn.Id);
        history.Undo(turn);
        history.Perform(isWrong ? Op.Crash : Op.Restore);
    });

    [Fact]
    public void Check_ReplyOfAnotherCall_IsFound() => Finds("a call has got the reply of another", (history, isWrong) =>
    {
        var other = history.Call("a");
        var client = history.Client("call a");
        Sees(client, isWrong ? other.Id : history.Follow(client, Role.Call).Id);
    });

    [Fact]
    public void Check_StaleRead_IsFound() => Finds("a read has seen what its entity did not have then", (history, isWrong) =>
    {
        var client = history.Client("call a");
        var turn = history.Follow(client, Role.Call);
        Sees(client, turn.Id);
        Sees(history.Client("read a"), "", seen => seen with { View = history.View with { Head = isWrong ? 0 : turn.Id } });
    });

    [Fact]
    public void Check_DirtyRead_IsFound() => Finds("a read has seen a turn that is not stored", (history, isWrong) =>
    {
        var turn = history.Call("a", fails: isWrong);
        Sees(history.Client("read a"), "", seen => seen with { View = history.View with { Head = turn.Id } });
    });

    [Fact]
    public void Check_UnusedKeyExists_IsFound() => Finds("the answer is wrongly True", (history, isWrong) =>
        Sees(history.Client("exists a"), isWrong));

    [Fact]
    public void Check_LostEntityExistsAfterTheRecovery_IsFound() => Finds("the answer is wrongly True", (history, isWrong) =>
    {
        history.Undo(history.Call("a"));
        history.Perform(Op.Failover);
        history.Time += isWrong ? minute : TimeSpan.Zero;
        Sees(history.Client("exists a"), true);
    });

    [Fact]
    public void Check_CallFailsInAPlannedMove_IsFound() => Finds("a call has failed with Unavailable without a fault", (history, isWrong) =>
    {
        history.Perform(isWrong ? Op.Move : Op.Crash);
        Sees(history.Client("call a"), "", seen => seen with { Failure = "Unavailable" });
    });

    [Fact]
    public void Check_EarlyTimeoutWithoutAFreeze_IsFound() => Finds("a call to its own chain has not failed at once", (history, isWrong) =>
    {
        history.Perform(isWrong ? Op.Crash : Op.Freeze);
        history.Time += TimeSpan.FromSeconds(19);
        Sees(history.Call("a", "call a", fails: true), "", seen => seen with { Failure = "TimedOut" });
    });

    [Fact]
    public void Check_SplitRepeatsATurn_IsFound() => Finds("a call has run twice without a fault", (history, isWrong) =>
    {
        history.Perform(isWrong ? Op.Split : Op.Crash);
        var client = history.Client("call a");
        history.Undo(history.Follow(client, Role.Call));
        Sees(client, history.Follow(client, Role.Call).Id);
    });

    [Fact]
    public void Check_KeyUsedTwiceWithinItsRetention_IsFound() => Finds("a key has taken effect for two calls", (history, isWrong) =>
    {
        var first = history.Client("keyed a 1");
        Sees(first, history.Follow(first, Role.Call).Id);
        history.Perform(isWrong ? Op.Crash : Op.Later);
        var second = history.Client("keyed a 1");
        Sees(second, history.Follow(second, Role.Call).Id);
    });

    [Fact]
    public void Check_ResponseOfAnotherRequest_IsFound() => Finds("a request has got the response of another", (history, isWrong) =>
        history.Respond(200, isWrong ? "2 7" : "1 7"));

    [Fact]
    public void Check_RepeatRunsTheHandlerAgain_IsFound() => Finds("a repeat has got another response", (history, isWrong) =>
    {
        history.Respond(200, "1 7");
        history.Respond(200, isWrong ? "1 8" : "1 7");
    });

    [Fact]
    public void Check_NewIdChangesInARetry_IsFound() => Finds("NewId differs in a later run", (history, isWrong) =>
    {
        var sender = history.Call("a", "send b { newid }");
        Sees(history.Follow(sender, Role.Message, fails: true), "one");
        Sees(history.Follow(sender, Role.Message), isWrong ? "two" : "one");
    });

    [Fact]
    public void Check_FinishedCallFailsInARetry_IsFound() => Finds("a call that has succeeded fails in a later run", (history, isWrong) =>
    {
        var sender = history.Call("a", "send b { call c }");
        var first = history.Follow(sender, Role.Message, fails: true);
        var callee = history.Follow(first, Role.Call);
        Sees(first, callee.Id);
        Sees(history.Follow(sender, Role.Message), callee.Id, seen => seen with { Failure = isWrong ? "OutcomeUnknown" : null });
    });

    [Fact]
    public void Check_ItemIsMissing_IsFound() => Finds("the items differ", (history, isWrong) =>
    {
        history.Call("a", "put k");
        history.View = history.View with { Items = isWrong ? "0 items" : "1 items k=#1" };
    });

    [Fact]
    public void Check_MissingItemIsRemoved_IsFound() => Finds("a result differs", (history, isWrong) =>
        Sees(history.Call("a", "remove k"), isWrong));

    [Fact]
    public void Check_FailedMessageVanishesWithoutADrop_IsFound() => Finds("work has neither ended nor is it parked", (history, isWrong) =>
    {
        history.Exhaust(history.Call("a", "send b"));
        history.Perform(isWrong ? Op.Pause : Op.Drop);
    });

    [Fact]
    public void Check_MessageIsAppliedAndParked_IsFound() => Finds("work has had a second outcome", (history, isWrong) =>
    {
        var sender = history.Call("a", "send b");
        history.Park(history.Exhaust(sender));
        history.Perform(Op.Retry);
        history.Follow(sender, Role.Message, fails: !isWrong);
    });

    [Fact]
    public void Check_MessagesOutOfOrder_IsFound() => Finds("a later message was applied first", (history, isWrong) =>
    {
        var sender = history.Call("a", "2x send b");
        history.Follow(sender, Role.Message, index: isWrong ? 1 : 0);
        history.Follow(sender, Role.Message, index: isWrong ? 0 : 1);
    });

    [Fact]
    public void Check_HandledFailureIsParked_IsFound() => Finds("work that has a failure handler is parked", (history, isWrong) =>
        history.Park(history.Exhaust(history.Call("a", isWrong ? "send b { onfailure }" : "send b"))));

    [Fact]
    public void Check_ParkedEarly_IsFound() => Finds("work is parked before its last attempt", (history, isWrong) =>
    {
        var sender = history.Call("a", "send b");
        history.Park(isWrong ? history.Follow(sender, Role.Message, fails: true) : history.Exhaust(sender));
    });

    [Fact]
    public void Check_ThirdAttemptWithoutAnOperator_IsFound() => Finds("work has had too many attempts", (history, isWrong) =>
    {
        var sender = history.Call("a", "send b");
        history.Exhaust(sender);
        history.Perform(isWrong ? Op.Rebuild : Op.Retry);
        history.Park(history.Follow(sender, Role.Message, fails: true));
    });

    [Fact]
    public void Check_RetryDoesNothing_IsFound() => Finds("a retry has left out parked work", (history, isWrong) =>
    {
        history.Park(history.Exhaust(history.Call("a", "send b")));
        history.Time += minute;
        history.Perform(isWrong ? Op.Retry : Op.Rebuild);
    });

    [Fact]
    public void Check_HandlerGetsTheWrongCount_IsFound() => Finds("a handler is told of a failure that has not happened", (history, isWrong) =>
    {
        var sender = history.Call("a", "send b { onfailure }");
        history.Exhaust(sender);
        history.Follow(sender, Role.Failure, change: start => start with { Attempts = isWrong ? 1 : 2 });
    });

    [Fact]
    public void Check_HandlerIsNotToldOfACall_IsFound() => Finds("MayHaveRun is wrongly false", (history, isWrong) =>
    {
        var sender = history.Call("a", "send b { call c; onfailure }");
        var last = history.Exhaust(sender);
        Sees(last, history.Follow(last, Role.Call).Id);
        history.Follow(sender, Role.Failure, change: start => start with { MayHaveRun = !isWrong });
    });

    [Fact]
    public void Check_CancelledTimerFires_IsFound() => Finds("a timer that is not set has fired", (history, isWrong) =>
        history.Follow(history.Call("a", isWrong ? "after t; disarm t" : "after t; disarm u"), Role.Timer));

    [Fact]
    public void Check_TimerFiresEarly_IsFound() => Finds("a timer has fired early", (history, isWrong) =>
        history.Follow(history.Call("a", isWrong ? "after t 1001" : "after t 1000"), Role.Timer));

    [Fact]
    public void Check_TimerHasNoDueAt_IsFound() => Finds("an occurrence has no due time", (history, isWrong) =>
        history.Follow(history.Call("a", "after t"), Role.Timer, change: start => isWrong ? start with { DueAt = null } : start));

    [Fact]
    public void Check_TimerIsMissing_IsFound() => Finds("a timer has vanished", (history, isWrong) =>
    {
        history.Call("a", "distant t");
        history.View = history.View with { Timers = isWrong ? [] : ["t"] };
    });

    [Fact]
    public void Check_TimerOutlivesADeletion_IsFound() => Finds("a timer is listed that is not set", (history, isWrong) =>
    {
        history.Call("a", "distant t; delete");
        history.View = history.View with { Timers = isWrong ? ["t"] : [] };
    });

    [Fact]
    public void Check_FireAllSkips_IsFound() => Finds("an occurrence was left out", (history, isWrong) =>
    {
        var setter = history.Call("a", isWrong ? "each t 500" : "every t 500");
        history.View = history.View with { Timers = ["t"] };
        history.Follow(setter, Role.Timer);
        history.Follow(setter, Role.Timer, change: start => start with { Cause = "second" });
    });

    [Fact]
    public void Check_EarlyExpiry_IsFound() => Finds("an entity has expired early", (history, isWrong) =>
    {
        history.Call("x");
        history.Time += isWrong ? TimeSpan.Zero : minute;
        history.Heads["x"] = 0;
    });

    [Fact]
    public void Check_OutcomeChangesASuccessor_IsFound() => Finds("an outcome has reached its entity after its deletion", (history, isWrong) =>
    {
        var former = history.Call("a", "effect e { onresult }; delete");
        var successor = history.Call("a");
        history.Follow(former, Role.Effect);
        history.Heads["a"] = isWrong ? successor.Id : 0;
        var handler = history.Follow(former, Role.Result);
        history.Heads["a"] = isWrong ? handler.Id : successor.Id;
    });

    [Fact]
    public void Check_OutcomeRevivesAnEntityThatThenExpires_IsFound() => Finds("an outcome has reached its entity after its deletion", (history, isWrong) =>
    {
        var former = history.Call("x", "effect e { onresult }; delete");
        history.Follow(former, Role.Effect);
        var handler = history.Follow(former, Role.Result);
        history.Project("x", isWrong ? handler.Id : 0);
        history.Time += minute;
        history.Heads["x"] = 0;
        history.Project("x", 0);
    });

    [Fact]
    public void Check_ResultWithoutSuccess_IsFound() => Finds("an effect that has never succeeded has a result", (history, isWrong) =>
    {
        var turn = history.Call("a", "effect e { onresult }");
        history.Follow(turn, Role.Effect, fails: isWrong);
        history.Follow(turn, Role.Result);
    });

    [Fact]
    public void Check_SharedEffectIdentifier_IsFound() => Finds("two causes share an identifier", (history, isWrong) =>
    {
        var turn = history.Call("a", "2x effect e");
        var id = history.Follow(turn, Role.Effect).Start.EffectId;
        history.Follow(turn, Role.Effect, index: 1, change: start => isWrong ? start with { EffectId = id } : start);
    });

    [Fact]
    public void Check_OrderedEffectOvertakes_IsFound() => Finds("an ordered effect has not waited", (history, isWrong) =>
    {
        var turn = history.Call("a", isWrong ? "2x ordered e" : "2x effect e");
        history.Follow(turn, Role.Effect, index: 1);
        history.Follow(turn, Role.Effect);
    });

    [Fact]
    public void Check_OrderedEffectOvertakesWithoutALostCancellation_IsFound() => Finds("an ordered effect has not waited", (history, isWrong) =>
    {
        var turn = history.Call("a", "ordered e; ordered f");
        history.Undo(history.Call("a", isWrong ? "cancel f" : "cancel e"));
        history.Follow(turn, Role.Effect, index: 1);
        history.Perform(Op.Restore);
        history.Follow(turn, Role.Effect);
    });

    [Fact]
    public void Check_CancelledEffectRuns_IsFound() => Finds("an attempt has run a cancelled effect", (history, isWrong) =>
    {
        var turn = history.Call("a", "effect e");
        history.Call("a", "cancel e");
        history.Time += isWrong ? minute : TimeSpan.Zero;
        history.Follow(turn, Role.Effect);
    });

    [Fact]
    public void Check_EventNumberIsUsedTwice_IsFound() => Finds("LastEvent is wrong", (history, isWrong) =>
    {
        Sees(history.Call("a", "publish"), 0);
        Sees(history.Call("a", "publish"), isWrong ? 0 : 1);
    });

    [Fact]
    public void Check_GapWithoutALoss_IsFound() => Finds("a subscriber is told of a gap that has no reason", (history, isWrong) =>
    {
        Sees(history.Call("a", "publish"), 0);
        Sees(history.Client("watch a"), isWrong ? "1 gap" : "1 #1.0publish");
    });

    [Fact]
    public void Check_EventNeverArrives_IsFound() => Finds("a subscriber has missed an event", (history, isWrong) =>
    {
        Sees(history.Call("a", "publish"), 0);
        history.Time += isWrong ? minute : TimeSpan.Zero;
        history.Client("watch a");
    });

    [Fact]
    public void Check_WaitForProjectionsReturnsEarly_IsFound() => Finds("a wait has ended before its row was written", (history, isWrong) =>
    {
        var turn = history.Call("a");
        history.Time += TimeSpan.FromSeconds(5);
        history.Client("sync a");
        history.Time += TimeSpan.FromSeconds(isWrong ? 1 : 0);
        history.Project("a", turn.Id);
    });

    [Fact]
    public void Check_RowIsLate_WithoutAStallOfItsOwnNode_IsFound() => Finds("a row has waited for others", (history, isWrong) =>
    {
        var turn = history.Call("a");
        history.Stall(isWrong ? "other" : "", minute);
        history.Project("a", turn.Id);
    });

    [Fact]
    public void Check_RowGoesBack_IsFound() => Finds("a row has got a state that was not stored, or an older one", (history, isWrong) =>
    {
        var first = history.Call("a");
        var second = history.Call("a");
        history.Project("a", second.Id);
        history.Project("a", isWrong ? first.Id : second.Id);
    });

    [Fact]
    public void Check_MessageWaitsWithoutAPause_IsFound() => Finds("work has waited while its entity was idle", (history, isWrong) =>
    {
        var sender = history.Call("a", "send b");
        history.Perform(isWrong ? Op.Rebuild : Op.Pause);
        history.Time += minute;
        history.Follow(sender, Role.Message);
    });

    [Fact]
    public void Check_PageOutlivesItsCollection_IsFound() => Finds("values of the kind 'page' are left", (history, isWrong) =>
    {
        history.Call("a");
        history.Residue.Add(new("a", [], isWrong ? "~divvy//page:1.1" : "Lasting"));
    });

    [Fact]
    public void Check_ObjectsStayInMemory_IsFound() => Finds("idle entities are left in memory", (history, isWrong) =>
        history.MemoryBytes = isWrong ? 100 : 0);

    internal static void Finds(string problem, Action<HistoryBuilder, bool> write, Settings? settings = null, bool hasVirtualTime = true)
    {
        var right = new HistoryBuilder(settings, hasVirtualTime);
        var wrong = new HistoryBuilder(settings, hasVirtualTime);
        write(right, false);
        write(wrong, true);

        right.FindProblems().ShouldBeEmpty();
        wrong.FindProblems().ShouldContain(problem);
    }
}
