using Divvy.Coordination.Admin;
using Divvy.WebConsole.Boards;

namespace Divvy.WebConsole.Tests.Boards;

public sealed class TimelineTests
{
    private static readonly IReadOnlyList<EventView> told = Timeline.Tell(
        new[] { "prepare a b drain", "yield a b ready", "flip a b yielded", "serve b b serves", "prepare b c balance", "cancel b b broken", "prepare b d pin" }
            .Select(line => line.Split(' '))
            .Select((words, index) => new EventView
            {
                Sequence = index,
                Revision = index,
                Time = DateTimeOffset.UnixEpoch.AddSeconds(index),
                Kind = words[0],
                Shard = "0",
                From = words[1] + "/1f",
                To = words[2] + "/2e",
                Generation = 1,
                Reason = words[3],
                Server = "s",
            }).Reverse());

    [Fact]
    public void Outcomes_OfMoves_SayWhyAndWhither() =>
        told.Where(new MoveFilter().Matches).Select(step => $"{step.Kind} {step.From} {step.To} {step.Reason}")
            .ShouldBe(["moving b d pin", "cancel b c broken", "move a b drain"]);

    [Fact]
    public void Filter_ByInstanceTextOrMoment_Chooses()
    {
        told.Single(new MoveFilter(Instance: "c").Matches).Kind.ShouldBe("cancel");
        told.Count(new MoveFilter(Text: "DRA", HasAllSteps: true).Matches).ShouldBe(2);
        told.First(MoveFilter.Until("1970-01-01T01:00:02+01:00")).ShouldBe(told.First(MoveFilter.Until("2")));
    }
}
