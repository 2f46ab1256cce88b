using System.Text;
using Divvy.Streams.Kinesis;
using Divvy.TestKit;
using Divvy.TestKit.Kinesis;

namespace Divvy.Faulty.Tests;

/// <summary>Kinesis records that end real processes.</summary>
[Trait("Category", "Slow")]
public abstract class DeadlyRecordTests(EmulatorFixture emulator, string store) : IClassFixture<EmulatorFixture>, IAsyncLifetime
{
    /// <summary>Their hashes are in the four quarters of the key space.</summary>
    private static readonly string[] keys = ["a", "c", "b", "e"];

    private readonly TempDirectory home = new();
    private readonly string name = EmulatorFixture.NewName("deadly");
    private readonly int adminPort = FreePort.Probe();
    private readonly int serverPort = FreePort.Probe();
    private ChildProcess? server;

    [EmulatorTheory]
    [InlineData("overflow", 20)]
    [InlineData("failfast", 130)]
    [Trait("Category", "Alone")]
    public async Task DeadlyRecord_StopsOnlyItsShard_UntilItIsReleased(string how, int position)
    {
        const int Each = 200;
        var bug = home.File($"a-{position}");
        await File.WriteAllTextAsync(bug, how);
        await using var workers = await PrepareAsync(Each);

        await workers.RunUntilAsync(() => workers.Stops.Any() && workers.Processed == (3 * Each) + position, "quarantine");

        workers.Crashes.ShouldBeInRange(3, store is "Table" && position >= 100 ? 4 : 3);
        workers.Stops.ShouldAllBe(line => line.StartsWith("ShardStopped a:"));
        File.Delete(bug);
        var command = workers.Stops.First().Split("run: divvy ")[1].Split(' ');
        (await RunDivvyAsync(command)).ShouldBe(0);
        await workers.RunUntilAsync(() => workers.Processed == 4 * Each, "end of the shard");
        (await RunDivvyAsync([.. command[..2], "unknown", .. command[3..]])).ShouldNotBe(0);
    }

    [EmulatorFact]
    public async Task RandomKills_OfBusyWorkers_BlameNoRecord()
    {
        const int Each = 2000;
        var random = new Random(1);
        await using var workers = await PrepareAsync(Each);

        for (var kills = 0; kills < 10; kills++)
        {
            var target = Math.Min(4 * Each, workers.Processed + random.Next(1, 800));
            await workers.RunUntilAsync(() => workers.Processed >= target, "progress");
            await workers.KillAsync(random);
        }

        await workers.RunUntilAsync(() => workers.Processed == 4 * Each || workers.Stops.Any(), "end of the stream");
        workers.Stops.ShouldBeEmpty();
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (server is not null)
            await server.DisposeAsync();
        home.Dispose();
    }

    private async Task<int> RunDivvyAsync(string[] command)
    {
        string[] target = store is "Table" ? ["--dynamodb", $"{emulator.DynamoDb}"] : ["--server", $"http://127.0.0.1:{adminPort}"];
        await using var cli = Programs.StartDivvy(home, [.. command, .. target]);
        return await cli.WaitForExitAsync();
    }

    private async Task<SupervisedConsumers> PrepareAsync(int recordsPerShard)
    {
        if (store is "Distributor")
        {
            server = Programs.StartDivvy(home, "server", "--session-ttl=4s", $"--listen=127.0.0.1:{serverPort}", $"--http=127.0.0.1:{adminPort}");
            await Eventually.Until(async () => await RunDivvyAsync(["ns", "list"]) == 0, () => server.Tail());
        }

        using var kinesis = new KinesisClient(KinesisClientOptions.ForEmulator(emulator.Kinesis));
        await kinesis.CreateStreamAsync(name, keys.Length, default);
        await Eventually.Until(async () => (await kinesis.DescribeStreamAsync(name, default)).Status == StreamStatus.Active, "the stream");
        var entries = from index in Enumerable.Range(0, recordsPerShard)
                      from key in keys
                      select new PutEntry(key, Encoding.UTF8.GetBytes($"{key}-{index}"));
        foreach (var some in entries.Chunk(500))
            await kinesis.PutRecordsAsync(name, some, default);
        return new(home,
        [
            $"ApplicationName={name}", $"Streams:0={name}", $"LeaseStore={store}", $"Kinesis:Endpoint={emulator.Kinesis}", "GetRecordsLimit=200",
            $"Table:Endpoint={emulator.DynamoDb}", $"Distributor:Servers:0=http://127.0.0.1:{serverPort}", "Poison:Action=Skip",
            "Table:LeaseDuration=00:00:06", "Distributor:LeaseDuration=00:00:04",
        ]);
    }

    public sealed class InATable(EmulatorFixture services) : DeadlyRecordTests(services, "Table");

    public sealed class AtServers(EmulatorFixture services) : DeadlyRecordTests(services, "Distributor");
}
