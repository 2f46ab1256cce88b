using Divvy.TestKit;
using Divvy.TestKit.Databases;

namespace Divvy.PostgresBench;

/// <summary>Three instances, and one fault after the other.</summary>
internal sealed class FaultRounds : DisposableGroup
{
    private readonly Random dice = new(1);
    private string[] faults = ["kill", "pause", "split", "merge", "move"];
    private Cluster cluster = null!;
    private Postgres primary = null!;
    private Postgres replica = null!;
    private volatile int round;

    public Cluster Cluster => cluster;

    public Postgres Primary => primary;

    public int Round => round;

    /// <param name="sql">Run after the schema. Null: there is no database, and the server keeps the values.</param>
    public static async Task<FaultRounds> StartAsync(string? sql)
    {
        var run = new FaultRounds();
        var connection = sql is null ? "" : await run.StartDatabaseAsync(sql);
        var folder = run.Own(new TempDirectory());
        var cluster = run.cluster = run.Own(new Cluster(connection, 2));
        await cluster.StartServerAsync(folder.Path);
        await cluster.CreateNamespaceAsync(9);
        Array.ForEach(["a", "b", "c"], run.Start);
        await cluster.SettleAsync();
        await cluster.StartCallerAsync();
        return run;
    }

    /// <param name="rounds">How many faults.</param>
    /// <param name="served">Waits until the load has made progress.</param>
    public async Task RunAsync(int rounds, Func<Task> served)
    {
        var done = new List<string>();
        for (; round < rounds; round++)
        {
            await served();
            var fault = faults[round % faults.Length];
            await Eventually.Until(() => InjectAsync(fault), fault);
            done.Add(fault);
            await cluster.SettleAsync();
            Console.Error.WriteLine($"{DateTime.UtcNow:T} round {round + 1}: {fault}");
        }

        await served();
        Console.WriteLine(string.Join(", ", done.CountBy(fault => fault).Select(one => $"{one.Value} x {one.Key}")));
    }

    private async Task<string> StartDatabaseAsync(string sql)
    {
        string[] settings = ["synchronous_standby_names=*", "wal_keep_size=256MB", "wal_retrieve_retry_interval=200"];
        (primary, replica) = (Own(new Postgres { Settings = settings }), Own(new Postgres { Settings = settings }));
        await primary.InitializeAsync();
        await replica.FollowAsync(primary);
        await primary.AskAsync(PostgreSql.PostgreSqlSchema.GetScript() + sql);
        faults = [.. faults, "restart", "failover"];
        return Postgres.ConnectionTo($"127.0.0.1:{primary.Port},127.0.0.1:{replica.Port}");
    }

    /// <summary>One instance keeps its values resident, so shards move between both kinds of loading.</summary>
    private void Start(string id) => cluster.StartInstance(id, id == "c" ? "Resident" : "OnDemand");

    private async Task<bool> InjectAsync(string fault)
    {
        var shards = await cluster.ShardsAsync();
        var at = dice.Next(shards.Count - 1);
        if (shards[at] is not { IsStable: true, Owner: { } id } shard)
            return false;
        switch (fault)
        {
            case "kill" or "pause":
                if (fault == "kill")
                    await cluster.Instances[id].KillAsync();
                else
                    cluster.Instances[id].Pause();
                await Eventually.Until(async () => (await cluster.ShardsAsync()).TrueForAll(one => one.IsStable && one.Owner != id), "a takeover");
                if (fault == "kill")
                    Start(id);
                else
                    cluster.Instances[id].Resume();
                return true;
            case "restart":
                await primary.StopAsync(isCrash: dice.Next(2) == 0);
                await primary.StartAsync();
                return true;
            case "failover":
                await primary.StopAsync(isCrash: true);
                await replica.PromoteAsync();
                (primary, replica) = (replica, primary);
                await replica.FollowAsync(primary);
                return true;
            case "merge" when shards[at + 1].Owner != id:
                // Only neighbors of one owner can be merged.
                if (shards.Zip(shards.Skip(1)).All(pair => pair.First.Owner != pair.Second.Owner))
                    await cluster.ChangeAsync(shards[at + 1], "move", new { to = id });
                return false;
            case "merge":
                return await cluster.ChangeAsync(shard, fault, new { with = shards[at + 1].Id });
            default:
                return await cluster.ChangeAsync(shard, fault, fault == "move" ? new { to = id == "a" ? "c" : "a" } : new { });
        }
    }
}
