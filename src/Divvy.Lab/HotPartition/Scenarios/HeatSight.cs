using System.Diagnostics;
using System.Text.Json;
using Divvy.Commands.Output;
using Divvy.Lab.HotPartition.Stages;

namespace Divvy.Lab.HotPartition.Scenarios;

/// <summary>Watches for the moment when the gateway calls a key hot.</summary>
internal static class HeatSight
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    /// <summary>Waits until nothing is hot any more, so that what comes next begins in the cold.</summary>
    public static async Task WaitForNoneAsync(HotClient client, CancellationToken cancellationToken)
    {
        var start = Stopwatch.GetTimestamp();
        while (await CountAsync() > 0)
        {
            if (Stopwatch.GetElapsedTime(start) > 3 * Patience)
                throw new CommandException(ExitCode.Failed, "a key stays hot although it gets no requests");
            await Task.Delay(Pause, cancellationToken);
        }

        async Task<int> CountAsync() =>
            (await client.GetAsync("/api/v1/gateway", cancellationToken)).GetProperty("hotKeys").GetArrayLength();
    }

    /// <summary>How long it took from now; the whole patience when it never did.</summary>
    public static async Task<TimeSpan> WaitAsync(HotClient client, string key, CancellationToken cancellationToken)
    {
        var start = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(start) < Patience)
        {
            var view = await client.GetAsync("/api/v1/gateway", cancellationToken);
            if (view.GetProperty("hotKeys").EnumerateArray().Any(IsIt))
                return Stopwatch.GetElapsedTime(start);
            await Task.Delay(Pause, cancellationToken);
        }
        return Patience;

        bool IsIt(JsonElement hot) =>
            hot.GetProperty("key").GetString() == key && hot.GetProperty("perSecond").GetDouble() > 0;
    }
}
