using Divvy.Lab.Benchmarking.Sessions;
using Divvy.Rpc;
using Divvy.TestKit;

namespace Divvy.Lab.Tests.Benchmarking.Sessions;

public sealed class ChoreTests
{
    [Fact]
    public async Task Round_Refused_IsToldAndTriedAgain()
    {
        var (time, interval, told) = (new ManualTimeProvider(), TimeSpan.FromSeconds(10), new List<string>());
        await using var chore = new Chore(interval, _ => throw new RpcException(RpcStatusCode.ResourceExhausted, "busy"), told.Add, time);

        for (var round = 0; round < 2; round++)
        {
            time.Advance(interval);
            await time.WaitForTimerAsync(interval);
        }

        told.ShouldBe(["busy", "busy"]);
    }
}
