using Divvy.Testing;

namespace Divvy.Exploration.Tests;

public sealed class FaultPlannerTests
{
    [Fact]
    public void Faults_DependOnTheSeed_AndNotOnTheOrderOfSteps()
    {
        var one = StepsOf(("Reserve", "tea"), ("Reserve", "rum"), ("Pay", "17"), ("Ship", "17"));
        var other = StepsOf(("Ship", "23"), ("Reserve", "rum"), ("Pay", "23"), ("Reserve", "tea"), ("Pay", "23"));

        new FaultPlanner(one, other).Singles.Select(fault => fault.Step).ShouldBe(["Pay#1", "Reserve@rum#1", "Reserve@tea#1", "Ship#1"]);
        Combine(one, other, seed: 5).ShouldBe(Combine(other, one, seed: 5));
        Combine(one, other, seed: 5).ShouldNotBe(Combine(one, other, seed: 6));
    }

    [Fact]
    public void Keys_ThatAreIdentifiers_NameNoStep()
    {
        var steps = StepsOf(("Pay", $"shop/{Guid.NewGuid()}"), ("Pay", $"shop/{Guid.NewGuid()}"));

        new FaultPlanner(steps, steps).Singles.Select(fault => fault.Step).ShouldBe(["Pay#1", "Pay#2"]);
    }

    [Fact]
    public void Line_WithAnyKey_IsReadBack_AndADamagedOneIsReadOrRejected()
    {
        var random = new Random(1);
        for (var round = 0; round < 2000; round++)
        {
            var key = random.GetString("a#@; \"\\\n%é1", random.Next(1, 8));
            var kinds = random.GetItems(Enum.GetValues<FaultKind>(), random.Next(1, 4));
            List<Fault> faults = [.. kinds.Select(kind => new Fault(kind, StepsOf(("Order.Pay", key))[0].IdWithKey))];
            var line = Fault.Format(faults);

            Fault.Parse(line).ShouldBe(faults);
            Fault.Parse($" \"{line};\"\r\n").ShouldBe(faults);
            Record.Exception(() => Fault.Parse(line.Insert(random.Next(line.Length), key)))?.ShouldBeOfType<ArgumentException>();
        }
    }

    [Theory]
    [InlineData("", "needs 1 to 10 faults")]
    [InlineData("crash Order.Pay#1", "The kinds are crash-before,")]
    [InlineData("move Order.Pay", "'move Order.Pay', which is not a fault")]
    public void Line_ThatIsInvalid_IsRejectedWithTheCause(string line, string cause) =>
        Should.Throw<ArgumentException>(() => Fault.Parse(line)).Message.ShouldContain(cause);

    private static List<string> Combine(List<Step> first, List<Step> second, int seed) =>
        [.. new FaultPlanner(first, second).Combine(seed).Take(20).Select(Fault.Format)];

    private static List<Step> StepsOf(params (string Name, string Key)[] steps)
    {
        var log = new RunLog([]);
        return [.. steps.Select(step => log.Reach(new(step.Name, step.Key, [FaultKind.Move])).Step)];
    }
}
