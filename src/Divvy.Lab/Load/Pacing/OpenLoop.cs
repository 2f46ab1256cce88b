using Spectre.Console;

namespace Divvy.Lab.Load.Pacing;

/// <summary>Starts requests when they are due, whatever became of the requests before them. It never slows down for a
/// slow system: a request that cannot be sent in time counts its waiting. Its clock starts at creation.</summary>
internal sealed class OpenLoop(TimeProvider time)
{
    /// <summary>The maximum number of requests in flight; the next one waits.</summary>
    public const int MaxInFlight = 4_096;

    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan Refresh = TimeSpan.FromMilliseconds(200);

    private readonly SemaphoreSlim places = new(MaxInFlight, MaxInFlight);
    private readonly long start = time.GetTimestamp();

    public TimeSpan Elapsed => time.GetElapsedTime(start);

    /// <summary>The connections that a load is sent on.</summary>
    public static SocketsHttpHandler Connections() => new()
    {
        UseProxy = false,
        UseCookies = false,
        ConnectTimeout = TimeSpan.FromSeconds(2),
        PooledConnectionIdleTimeout = TimeSpan.FromSeconds(30),
    };

    /// <summary>Shows a progress bar until the load ends.</summary>
    public static Task ShowAsync(Func<(long Ended, long Failed)> progress, long total, Task running) =>
        AnsiConsole.Progress().StartAsync(async context =>
        {
            var task = context.AddTask("requests", maxValue: total);
            while (!running.IsCompleted)
            {
                var (ended, failed) = progress();
                task.Value = ended;
                task.Description = $"{ended} requests, {failed} failed";
                await Task.WhenAny(running, Task.Delay(Refresh));
            }
        });

    /// <summary>Follows a schedule to its end or until stopped. Several can run at once.</summary>
    /// <param name="schedule">When requests are due.</param>
    /// <param name="send">Sends one request, given its due time, and records every outcome.</param>
    /// <param name="stop">No request is started after it.</param>
    public async Task RunAsync(RequestSchedule schedule, Func<TimeSpan, Task> send, CancellationToken stop)
    {
        var next = 0L;
        while (next < schedule.Total && !stop.IsCancellationRequested)
        {
            for (var due = schedule.DueBy(Elapsed); next < due; next++)
            {
                // Whoever waits for a place here delays the requests after it, which count from when they were due.
                await places.WaitAsync(CancellationToken.None);
                _ = SendAsync(send, schedule.DueAt(next));
            }
            await Task.Delay(Pace, time, CancellationToken.None);
        }
    }

    /// <summary>Waits for the requests in flight, and returns the time that the load took.</summary>
    public async Task<TimeSpan> DrainAsync()
    {
        for (var place = 0; place < MaxInFlight; place++)
            await places.WaitAsync(CancellationToken.None);
        return Elapsed;
    }

    private async Task SendAsync(Func<TimeSpan, Task> send, TimeSpan due)
    {
        try
        {
            await send(due);
        }
        finally
        {
            places.Release();
        }
    }
}
