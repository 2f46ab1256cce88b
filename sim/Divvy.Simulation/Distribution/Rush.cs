using Divvy.Client.Calls;
using Divvy.Simulation.Runs;
using Divvy.Simulation.World;
using static Divvy.Simulation.Distribution.CallMessages;

namespace Divvy.Simulation.Distribution;

/// <summary>A caller asks for one key ten times as often as its owner can answer. Most of what the owner can do must
/// arrive in time, and every call must end by its deadline.</summary>
internal sealed class Rush(SimWorld world, CallerNode node, RunReport report)
{
    private const string Promise = "no collapse";
    private const double LeastShare = 0.8;

    private static readonly TimeSpan deadline = TimeSpan.FromSeconds(2);

    /// <summary>Until the limit has found its level, and how long answers are counted then.</summary>
    private static readonly TimeSpan half = 3 * deadline;

    private int answered;
    private int underWay;

    public async Task RunAsync()
    {
        using var caller = node.NewCaller(deadline);
        await PressAsync(caller).ConfigureAwait(false);
        answered = 0;
        await PressAsync(caller).ConfigureAwait(false);
        report.Count("calls answered in a rush", answered);
        if (answered < LeastShare * (half / Toil.Takes))
            report.Violated(Promise, $"{answered} calls were answered in time, of {half / Toil.Takes} that could be");
        await world.Delay(1.1 * deadline).ConfigureAwait(false);
        if (underWay > 0)
            report.Violated(Promise, $"{underWay} calls have not ended by their deadline");
    }

    private async Task PressAsync(ShardCaller caller)
    {
        for (var end = world.Now + half; world.Now < end;)
        {
            node.Process.Deliver(() => _ = CallAsync(caller));
            await world.Delay(Toil.Takes / 10).ConfigureAwait(false);
        }
    }

    private async Task CallAsync(ShardCaller caller)
    {
        underWay++;
        try
        {
            await caller.CallAsync<Toil, Done>("hot", new Toil()).ConfigureAwait(false);
            answered++;
        }
        catch (ShardCallException failure)
        {
            report.Count($"calls failed in a rush: {failure.Failure}");
        }

        underWay--;
    }
}
