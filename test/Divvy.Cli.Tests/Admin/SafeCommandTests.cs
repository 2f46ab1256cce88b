using Divvy.Cli.Admin;
using Divvy.Commands.Output;
using Divvy.Coordination.Safety;
using Divvy.TestKit;

namespace Divvy.Cli.Tests.Admin;

public sealed class SafeCommandTests
{
    /// <summary>The last response repeats.</summary>
    [Theory]
    [InlineData("no yes", 0, "no")]
    [InlineData("down no wait yes no", 60, "yes")]
    [InlineData("down wait", 5, "wait")]
    [InlineData("no down", 5, "Unreachable")]
    [InlineData("unknown yes", 60, "NotFound")]
    public async Task Wait_AsksUntilYesOrTheLimit(string responses, int seconds, string expected)
    {
        var (time, left) = (new ManualTimeProvider(), new Queue<string>(responses.Split(' ')));

        var waiting = SafeCommand.WaitAsync(Ask, TimeSpan.FromSeconds(seconds), time, CancellationToken.None);
        await Eventually.Until(
            () =>
            {
                if (time.ArmedTimers > 0)
                    time.Advance(TimeSpan.FromSeconds(1));
                return waiting.IsCompleted;
            },
            "it ends");

        (waiting.Exception?.InnerException is CommandException failure ? $"{failure.Code}" : (await waiting).Answer).ShouldBe(expected);

        Task<DeployVerdict> Ask() => (left.Count > 1 ? left.Dequeue() : left.Peek()) switch
        {
            "down" => throw new CommandException(ExitCode.Unreachable, "down"),
            "unknown" => throw new CommandException(ExitCode.NotFound, "unknown"),
            var answer => Task.FromResult(new DeployVerdict(answer, "", [])),
        };
    }
}
