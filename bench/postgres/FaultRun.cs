using System.Collections.Concurrent;
using Divvy.Client.Calls;
using Divvy.Client.Storage;
using Divvy.TestKit;
using Divvy.TestKit.Databases;

namespace Divvy.PostgresBench;

/// <summary>Counts through faults, and then compares what callers heard with what the database has.</summary>
internal sealed class FaultRun(Cluster cluster, Postgres primary, Postgres replica)
{
    private const int Keys = 48;

    /// <summary>Records each value that is written under a fence of another generation than its writer's.</summary>
    private const string Audit = """
        CREATE TABLE stale (key text);
        CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
            INSERT INTO stale SELECT NEW.key FROM divvy.fences
            WHERE NEW.hash BETWEEN first_hash AND last_hash AND generation <> (NEW.json_text::jsonb->>'generation')::bigint;
            RETURN NEW; END $$;
        CREATE TRIGGER audit AFTER INSERT ON divvy.entries FOR EACH ROW EXECUTE FUNCTION audit();
        """;

    private static readonly string[] Faults = ["kill", "pause", "split", "merge", "restart", "move", "failover"];

    private readonly ConcurrentDictionary<long, long> acknowledged = [];
    private readonly ConcurrentBag<long> rejected = [];
    private readonly ConcurrentDictionary<string, int> failures = [];
    private readonly ConcurrentDictionary<int, long> newest = [];
    private readonly Random dice = new(1);
    private long operations;
    private volatile int round;
    private volatile bool isOver;

    public static async Task<int> RunAsync(int rounds)
    {
        string[] settings = ["synchronous_standby_names=*", "wal_keep_size=256MB", "wal_retrieve_retry_interval=200"];
        await using var first = new Postgres { Settings = settings };
        await using var second = new Postgres { Settings = settings };
        await first.InitializeAsync();
        await second.FollowAsync(first);
        await first.AskAsync(PostgreSql.PostgreSqlSchema.GetScript() + Audit);
        using var folder = new TempDirectory();
        await using var cluster = new Cluster(Postgres.ConnectionTo($"127.0.0.1:{first.Port},127.0.0.1:{second.Port}"), 2);
        await cluster.StartServerAsync(folder.Path);
        await cluster.CreateNamespaceAsync(9);
        return await new FaultRun(cluster, first, second).RunRoundsAsync(rounds);
    }

    private async Task<int> RunRoundsAsync(int rounds)
    {
        Array.ForEach(["a", "b", "c"], Start);
        await cluster.SettleAsync();
        await cluster.StartCallerAsync();
        var load = Task.WhenAll(Enumerable.Range(0, Keys).Select(key => Task.Run(() => CallAsync(key))));
        var done = new List<string>();
        for (; round < rounds; round++)
        {
            await ServedAsync();
            var fault = Faults[round % Faults.Length];
            await Eventually.Until(() => InjectAsync(fault), fault);
            done.Add(fault);
            await cluster.SettleAsync();
            Console.Error.WriteLine($"{DateTime.UtcNow:T} round {round + 1}: {fault}; {acknowledged.Count} acknowledged");
        }

        await ServedAsync();
        isOver = true;
        await load;
        Console.WriteLine(string.Join(", ", done.CountBy(fault => fault).Select(one => $"{one.Value} x {one.Key}")));
        Console.WriteLine($"{acknowledged.Count} acknowledged; {string.Join(", ", failures.Select(one => $"{one.Value} {one.Key}"))}");
        return await JudgeAsync();
    }

    /// <summary>One instance keeps its values resident, so shards move between both kinds of loading.</summary>
    private void Start(string id) => cluster.StartInstance(id, id == "c" ? "Resident" : "OnDemand");

    private Task ServedAsync()
    {
        var since = Interlocked.Read(ref operations);
        return Eventually.Until(() => newest.Count == Keys && newest.Values.Min() > since + (5 * Keys), "writes of all keys");
    }

    private async Task CallAsync(int key)
    {
        for (; !isOver; await Task.Delay(Random.Shared.Next(60)))
        {
            var operation = Interlocked.Increment(ref operations);
            try
            {
                acknowledged[operation] = await cluster.Caller.CallAsync<Add, long>($"key-{key}-{round / 10}", new(operation));
                newest[key] = operation;
            }
            catch (ShardCallException failure)
            {
                failures.AddOrUpdate($"{(object?)failure.GetStoreFailure() ?? failure.Failure}", 1, (_, count) => count + 1);
                if (failure.GetStoreFailure() is not (null or ShardStoreFailure.OutcomeUnknown))
                    rejected.Add(operation);
            }
        }
    }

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

    private async Task<int> JudgeAsync()
    {
        await using var database = Npgsql.NpgsqlDataSource.Create(primary.Connection);
        await using var query = database.CreateCommand("SELECT name::bigint, (value->>'count')::bigint FROM divvy.state WHERE name <> ''");
        await using var rows = await query.ExecuteReaderAsync();
        var stored = new Dictionary<long, long>();
        while (await rows.ReadAsync())
            stored.Add(rows.GetInt64(0), rows.GetInt64(1));
        // An operation that ran twice has replaced its own record, so there are fewer records than counted.
        var counted = long.Parse(await primary.AskAsync("SELECT sum((value->>'count')::bigint) FROM divvy.state WHERE name = ''"));
        (string What, long Count)[] checks =
        [
            ("acknowledged writes lost", acknowledged.Count(one => stored.GetValueOrDefault(one.Key) != one.Value)),
            ("applied twice, or overwritten", Math.Abs(counted - stored.Count)),
            ("rejected but applied", rejected.Count(stored.ContainsKey)),
            ("writes of a former owner accepted", long.Parse(await primary.AskAsync("SELECT count(*) FROM stale"))),
        ];
        Array.ForEach(checks, check => Console.WriteLine($"{check.Count} {check.What}"));
        return Array.TrueForAll(checks, check => check.Count == 0) ? 0 : 1;
    }
}
