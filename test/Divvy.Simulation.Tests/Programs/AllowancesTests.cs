using System.Text.RegularExpressions;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;
using Divvy.TestKit;
using static Divvy.Simulation.Tests.Programs.HistoryBuilder;
using static Divvy.Simulation.Tests.Programs.ReferenceModelTests;

namespace Divvy.Simulation.Tests.Programs;

/// <summary>An allowance excuses only what its reason explains. Each test writes a history with that reason, and one without.</summary>
public sealed class AllowancesTests
{
    [Theory]
    [InlineData("Allowances.cs")]
    [InlineData("Allowances.Work.cs")]
    public void Allowances_Each_BeginsWithItsJustification(string file)
    {
        var lines = File.ReadAllLines(Checkout.Find($"sim/Divvy.Programs/Model/{file}")).ToList();
        var rules = File.ReadAllText(Checkout.Find("docs/design/entities.md")) + File.ReadAllText(Checkout.Find("docs/design/database.md"));
        var members = lines.Index().Where(line => line.Item.StartsWith("    p", StringComparison.Ordinal) && !line.Item.Contains(" Regex "));

        foreach (var (index, member) in members)
        {
            lines[index - 1].ShouldEndWith("</summary>", customMessage: member);
            var summary = lines[lines.FindLastIndex(index, line => line.Contains("<summary>"))];
            var source = Regex.Match(summary, @"<summary>(?:(?<rule>[ED]\d+)\b|(?<page>\S+\.md)\b|\w+Options\.\w+:|Recorder:)");
            source.Success.ShouldBeTrue(member);
            if (source.Groups["rule"] is { Success: true } rule)
                rules.ShouldContain($"| {rule} ", customMessage: member);
            if (source.Groups["page"] is { Success: true } page)
                File.Exists(Path.Combine(Checkout.Root, page.Value)).ShouldBeTrue(member);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void OtherResponse_AfterACrash_NeedsAWarningThatTheFirstWasNotStored(bool hasVirtualTime) =>
        Finds("a repeat has got another response", (history, isWrong) =>
        {
            history.Perform(Op.Crash);
            history.Respond(200, "1 7", isUnstored: !isWrong);
            history.Respond(200, "1 8");
        }, hasVirtualTime: hasVirtualTime);

    [Fact]
    public void UnstoredResponse_NeedsAFault() => Finds("a repeat has got another response", (history, isWrong) =>
    {
        history.Perform(isWrong ? Op.Rebuild : Op.Crash);
        history.Respond(200, "1 7", isUnstored: true);
        history.Respond(200, "1 8", isUnstored: true);
    });

    [Theory]
    [InlineData(409)]
    [InlineData(504)]
    public void RejectedRepeat_OfAStoredResponse_NeedsAFault(int status) => Finds("a request has failed without a fault", (history, isWrong) =>
    {
        history.Respond(200, "1 7");
        history.Time += TimeSpan.FromSeconds(1);
        history.Perform(isWrong ? Op.Rebuild : Op.Crash);
        history.Respond(status, "");
    });

    [Theory]
    [InlineData("Cycle")]
    [InlineData("KeyReused")]
    [InlineData("OutcomeUnknown")]
    public void Failure_OfAPlainCallOfAClient_NeedsAFault(string failure) => Finds($"a call has failed with {failure} without a fault", (history, isWrong) =>
    {
        history.Perform(isWrong ? Op.Rebuild : Op.Crash);
        Sees(history.Client("call a"), "", seen => seen with { Failure = failure });
    });

    [Fact]
    public void RowGoesBack_AfterARestore_NeedsAnEntityThatIsOlder() => Finds("a row has got a state that was not stored, or an older one", (history, isWrong) =>
    {
        history.Perform(Op.Restore);
        history.Time += TimeSpan.FromMinutes(isWrong ? 1 : 0);
        var first = history.Call("a");
        var second = history.Call("a");
        history.Project("a", second.Id);
        history.Project("a", first.Id);
        history.Project("a", second.Id);
    });

    [Fact]
    public void MissedEvent_OnRealProcesses_NeedsAFault() => Finds("a subscriber has missed an event", (history, isWrong) =>
    {
        Sees(history.Call("a", "publish"), 0);
        history.Perform(isWrong ? Op.Rebuild : Op.Crash);
        history.Client("watch a").Ended += TimeSpan.FromSeconds(8);
    }, hasVirtualTime: false);

    [Fact]
    public void ThirdAttempt_OnRealProcesses_NeedsAFaultBeforeIt() => Finds("work has had too many attempts", (history, isWrong) =>
    {
        var sender = history.Call("a", "send b");
        history.Exhaust(sender);
        history.Perform(isWrong ? Op.Rebuild : Op.Crash);
        history.Park(history.Follow(sender, Role.Message, fails: true));
        history.Time += TimeSpan.FromSeconds(1);
        history.Perform(Op.Crash);
    }, hasVirtualTime: false);

    [Fact]
    public void FinishedCallFails_OnRealProcesses_NeedsAFault() => Finds("a call that has succeeded fails in a later run", (history, isWrong) =>
    {
        var sender = history.Call("a", "send b { call c }");
        var first = history.Follow(sender, Role.Message, fails: true);
        var callee = history.Follow(first, Role.Call);
        Sees(first, callee.Id);
        history.Perform(isWrong ? Op.Rebuild : Op.Crash);
        Sees(history.Follow(sender, Role.Message), callee.Id, seen => seen with { Failure = "OutcomeUnknown", MayHaveRun = true });
    }, hasVirtualTime: false);

    [Fact]
    public void FullQueue_NeedsMoreRequestsThanItHolds() => Finds("a call has failed with Overloaded without a fault", (history, isWrong) =>
    {
        history.Client(isWrong ? "7x read a" : "8x read a").Ended += TimeSpan.FromSeconds(5);
        Sees(history.Client("call a"), "see MaxQueuedTurns", seen => seen with { Failure = "Overloaded" });
    }, new() { Queue = 8 });

    [Fact]
    public void FullStore_NeedsAsManyBytes() => Finds("a call has failed with Full without a fault", (history, isWrong) =>
    {
        history.Call("a", isWrong ? "put k 2000" : "put k 1100000", fails: true);
        Sees(history.Client("call b"), "", seen => seen with { Failure = "Full" });
    }, new() { Megabytes = 4, Shards = 8 });

    [Fact]
    public void FullOutbox_NeedsAsMuchUnfinishedWork() => Finds("a call has failed with Overloaded without a fault", (history, isWrong) =>
    {
        var count = isWrong ? 2 : 4;
        var sender = history.Call("a", $"{count}x send b; 4x after t*; 4x disarm t*");
        var client = Sees(history.Client("call a { send b }"), "4 undelivered messages", seen => seen with { Failure = "Overloaded" });
        history.Undo(history.Follow(client, Role.Call));
        for (var index = 0; index < count; index++)
            history.Follow(sender, Role.Message, index: index);
    }, new() { Outbox = 4 });
}
