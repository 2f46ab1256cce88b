using System.Collections.Concurrent;
using Divvy.Client.Calls;
using Divvy.Client.Storage;
using Divvy.TestKit;
using Divvy.TestKit.Databases;

namespace Divvy.PostgresBench;

/// <summary>Counts through faults, and then compares what callers heard with what the database has.</summary>
internal sealed class FaultRun(FaultRounds rounds)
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

    private readonly ConcurrentDictionary<long, long> acknowledged = [];
    private readonly ConcurrentBag<long> rejected = [];
    private readonly ConcurrentDictionary<string, int> failures = [];
    private readonly ConcurrentDictionary<int, long> newest = [];
    private long operations;
    private volatile bool isOver;

    public static async Task<int> RunAsync(int count)
    {
        await using var rounds = await FaultRounds.StartAsync(Audit);
        return await new FaultRun(rounds).RunRoundsAsync(count);
    }

    private async Task<int> RunRoundsAsync(int count)
    {
        var load = Task.WhenAll(Enumerable.Range(0, Keys).Select(key => Task.Run(() => CallAsync(key))));
        await rounds.RunAsync(count, ServedAsync);
        isOver = true;
        await load;
        Console.WriteLine($"{acknowledged.Count} acknowledged; {string.Join(", ", failures.Select(one => $"{one.Value} {one.Key}"))}");
        return await JudgeAsync(rounds.Primary);
    }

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
                acknowledged[operation] = await rounds.Cluster.Caller.CallAsync<Add, long>($"key-{key}-{rounds.Round / 10}", new(operation));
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

    private async Task<int> JudgeAsync(Postgres primary)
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
