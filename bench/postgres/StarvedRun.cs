using Divvy.TestKit.Databases;
using Npgsql;

namespace Divvy.PostgresBench;

/// <summary>A node without a disk must keep its lease while its thread pool is blocked for twice the lease's time.</summary>
internal static class StarvedRun
{
    private static readonly TimeSpan leaseTime = TimeSpan.FromSeconds(5);

    /// <summary>Runs in the node.</summary>
    public static void BlockPool()
    {
        var untilMs = Environment.TickCount64 + (long)(2 * leaseTime.TotalMilliseconds);
        var never = new ManualResetEventSlim();
        for (var count = 0; count < 1000; count++)
            ThreadPool.QueueUserWorkItem(_ => never.Wait((int)Math.Max(0, untilMs - Environment.TickCount64)));
    }

    public static async Task<int> RunAsync()
    {
        await using var postgres = new Postgres { Settings = [] };
        await postgres.InitializeAsync();
        await using var fleet = new DisklessFleet(postgres.Connection);
        await fleet.StartAsync(1);
        await using var source = NpgsqlDataSource.Create(postgres.Connection);
        await using var age = source.CreateCommand("SELECT clock_timestamp() - heartbeat FROM divvy.clusters");
        using var http = new HttpClient();
        var starving = http.PostAsync($"{fleet.Urls[0]}/starve", null);
        List<TimeSpan> ages = [];
        for (var end = Task.Delay(3 * leaseTime); !end.IsCompleted; await Task.Delay(100))
            ages.Add((TimeSpan)(await age.ExecuteScalarAsync())!);
        (await starving).EnsureSuccessStatusCode();
        Console.WriteLine($"The heartbeat was at most {ages.Max().TotalSeconds:0.0} s old.");
        return ages.Max() < leaseTime ? 0 : 1;
    }
}
