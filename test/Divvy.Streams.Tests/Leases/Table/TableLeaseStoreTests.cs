using System.Diagnostics;
using Amazon.DynamoDBv2;
using Amazon.DynamoDBv2.Model;
using Amazon.Runtime;
using Divvy.Core.Streams;
using Divvy.Kinesis.Leases.Table;
using Divvy.Streams.Leases;
using Divvy.Streams.Leases.Table;
using Divvy.TestKit;
using Divvy.TestKit.Kinesis;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit.Abstractions;

namespace Divvy.Streams.Tests.Leases.Table;

/// <summary>The store on an emulated DynamoDB. The times are the bars of the rules and say so; whether they are met under
/// load is for the rules' own tests, in virtual time: here there is a generous limit, and what was measured is printed.
/// </summary>
[Collection(EmulatorCollection.Name)]
[Trait("Category", "Slow")]
public sealed class TableLeaseStoreTests(EmulatorFixture emulators, ITestOutputHelper output) : IAsyncLifetime
{
    private static readonly TimeSpan patience = TimeSpan.FromSeconds(90);

    private readonly string application = EmulatorFixture.NewName("leases");
    private readonly List<(TableLeaseStore Store, RecordingHolder Holder)> workers = [];
    private readonly CollectedLog log = new(LogLevel.Warning);
    private readonly AmazonDynamoDBClient client = new(
        new BasicAWSCredentials("key", "secret"),
        new AmazonDynamoDBConfig { ServiceURL = $"{emulators.DynamoDb}", AuthenticationRegion = "us-east-1", MaxErrorRetry = 0 });

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var (store, _) in workers)
            await store.DisposeAsync();
        client.Dispose();
        log.Dispose();
    }

    [EmulatorFact]
    public async Task Start_WithARowOfTheKclAtLatest_AddsItsTimeOnce()
    {
        const string Key = "shardId-000000000000";
        await PutAsync(LeaseRow.Create(new(Key) { Checkpoint = Checkpoint.Latest }));

        await StartAsync("a", 1);
        var time = (await ItemAsync(Key))["latestTimestampMillis"].N;
        await StartAsync("b", 1);

        var item = await ItemAsync(Key);
        item["latestTimestampMillis"].N.ShouldBe(time);
        item["checkpoint"].S.ShouldBe("LATEST");
        item["checkpointSubSequenceNumber"].N.ShouldBe("0");
    }

    [EmulatorFact]
    public async Task Start_WithALeaseThatWasDeleted_GivesItAHigherFence()
    {
        const string Key = "shardId-000000000000";
        await StartAsync("a", 1);
        await Eventually.Until(() => Counts() is [1], "the first term");
        var former = workers[0].Holder.Held[Key].Fence;

        await client.DeleteItemAsync(application, new() { ["leaseKey"] = new() { S = Key } });
        await StartAsync("b", 1);

        await Eventually.Until(() => workers.Exists(one => one.Holder.Held.Values.Any(term => term.Fence > former)), "a higher fence");
        former.ShouldBeGreaterThan(int.MaxValue);
    }

    [EmulatorFact]
    public async Task Start_TwoMoreWorkers_BalancesInTheFewestMoves()
    {
        foreach (var name in (string[])["a", "b", "c"])
            await StartAsync(name, 30);
        await UntilAsync(() => Counts() is [10, 10, 10], "10/10/10");
        workers.ForEach(static worker => worker.Holder.GrantedAt.Clear());
        var began = Stopwatch.GetTimestamp();
        await StartAsync("d", 30);
        await StartAsync("e", 30);
        await UntilAsync(() => Counts() is [6, 6, 6, 6, 6], "6/6/6/6/6");
        output.WriteLine($"balanced after {Stopwatch.GetElapsedTime(began).TotalSeconds:F1} s (bar: 10 s)");
        workers.Sum(static worker => worker.Holder.GrantedAt.Count).ShouldBe(12);
        workers.Sum(static worker => worker.Holder.Losses).ShouldBe(0);
        var gaps = workers.SelectMany(static worker => worker.Holder.GrantedAt)
            .Select(grant => Stopwatch.GetElapsedTime(
                workers.Max(worker => worker.Holder.YieldedAt.GetValueOrDefault(grant.Key)), grant.Value).TotalMilliseconds)
            .Order().ToList();
        output.WriteLine($"gaps: median {gaps[6]:F0} ms, longest {gaps[^1]:F0} ms (bar: 250 ms)");
        gaps[0].ShouldBeGreaterThanOrEqualTo(0);
    }

    [EmulatorFact]
    public async Task Dispose_WithoutStopping_OthersTakeTheLeasesWhenTheirTimeIsOver()
    {
        await StartAsync("a", 6);
        await StartAsync("b", 6);
        await UntilAsync(() => Counts() is [3, 3], "3/3");
        var began = Stopwatch.GetTimestamp();
        await workers[0].Store.DisposeAsync();
        await UntilAsync(() => workers[1].Holder.Held.Count == 6, "b has all");
        var took = Stopwatch.GetElapsedTime(began);
        output.WriteLine($"all taken after {took.TotalSeconds:F1} s of leases of 4 s (bar: 7 s)");
        took.ShouldBeGreaterThan(TimeSpan.FromSeconds(1.5));
    }

    [EmulatorFact]
    public async Task Stop_AnotherWorkerLives_ItHasTheLeasesBeforeTheirTimeIsOver()
    {
        await StartAsync("a", 6);
        await StartAsync("b", 6);
        await UntilAsync(() => Counts() is [3, 3], "3/3");
        using var limit = new CancellationTokenSource(patience);
        await workers[0].Store.StopAsync(limit.Token);
        await UntilAsync(() => workers[1].Holder.Held.Count == 6, "b has all");
        workers[1].Holder.Losses.ShouldBe(0);
        workers[0].Holder.Losses.ShouldBe(0);
    }

    [EmulatorFact]
    public async Task Checkpoint_TermIsOver_IsRefusedAndNothingIsWritten()
    {
        await StartAsync("a", 1);
        await UntilAsync(() => Counts() is [1], "a has it");
        var term = workers[0].Holder.Held.Values.Single();
        await workers[0].Store.CheckpointAsync(term, new Checkpoint("17", 2), CancellationToken.None);
        await client.UpdateItemAsync(new UpdateItemRequest
        {
            TableName = application,
            Key = new() { ["leaseKey"] = new() { S = term.Lease.Key } },
            UpdateExpression = "SET leaseOwner = :thief ADD leaseCounter :one",
            ExpressionAttributeValues = new() { [":thief"] = new() { S = "java-9" }, [":one"] = new() { N = "1" } },
        });
        await Should.ThrowAsync<LeaseLostException>(async () => await workers[0].Store.CheckpointAsync(
            term, new Checkpoint("18"), CancellationToken.None));
        (await ItemAsync(term.Lease.Key))["checkpoint"].S.ShouldBe("17");
        // The lease loop's thread may be the one that cancels the token.
        await UntilAsync(() => term.Ended.IsCancellationRequested, "the end of the term");
    }

    [EmulatorFact]
    public async Task Start_TableOfJavaWorkers_TakesOverAndLeavesItReadable()
    {
        var key = "shardId-000000000003";
        await StartAsync("a", 1);
        var foreign = new Dictionary<string, AttributeValue>
        {
            ["leaseKey"] = new() { S = "Leader" },
            ["entityType"] = new() { S = "LEADER" },
            ["leaseCounter"] = new() { N = "1" },
            ["checkpoint"] = new() { S = "x" },
        };
        await client.PutItemAsync(application, foreign);
        var written = LeaseRowTests.Kcl3;
        await client.PutItemAsync(application, written);
        await UntilAsync(() => workers[0].Holder.Held.ContainsKey(key), "the dead Java worker's lease is taken");
        var term = workers[0].Holder.Held[key];
        term.Lease.PendingState.ShouldBe([1, 2, 3]);
        var sequence = "49590338271490256608559692540925702759324208523137515999";
        await workers[0].Store.CheckpointAsync(term, new Checkpoint(sequence, 7), CancellationToken.None);
        // It is written beside the term, and only the first record waits for it.
        await Eventually.Until(async () => (await ItemAsync(key)).ContainsKey("crashEvidence"), "the evidence of the crash");
        var item = await ItemAsync(key);
        item["leaseOwner"].S.ShouldBe("a");
        item["checkpoint"].S.ShouldBe(sequence);
        item["checkpointSubSequenceNumber"].N.ShouldBe("7");
        item["ownerSwitchesSinceCheckpoint"].N.ShouldBe("0");
        item["throughputKBps"].N.ShouldBe("12.5");
        item["parentShardId"].SS.ShouldBe(written["parentShardId"].SS);
        // The KCL reads attributes by name, so it ignores the one that a takeover from a dead worker adds.
        item.Keys.Except(written.Keys).ShouldBe(["crashEvidence"]);
        written.Keys.Except(item.Keys).Order().ShouldBe(
            ["checkpointOwner", "pendingCheckpoint", "pendingCheckpointState", "pendingCheckpointSubSequenceNumber"]);
        LeaseRowTests.Shape(await ItemAsync("Leader")).ShouldBe(LeaseRowTests.Shape(foreign));
    }

    [EmulatorFact]
    public async Task Start_TableOfJavaWorkersOfThisStream_NotesItsCreationAndNothingElse()
    {
        await PutAsync(At("shardId-000000000000", "17"));

        await StartAsync("a", 1, epoch: 1000);

        await UntilAsync(() => Counts() is [1], "a has it");
        workers[0].Holder.Held.Values.Single().Lease.Checkpoint.ShouldBe(new Checkpoint("17"));
        (await ItemAsync("shardId-000000000000"))["streamCreationEpoch"].N.ShouldBe("1000");
    }

    [EmulatorFact]
    public async Task Start_TableOfJavaWorkersOfAFormerStream_BeginsAnewAndRemovesWhatIsNotInTheNewOne()
    {
        await PutAsync(At("shardId-000000000000", "SHARD_END"));
        await PutAsync(At("shardId-000000000001", "SHARD_END", "shardId-000000000000"));
        await PutAsync(At("shardId-000000000002", "17", "shardId-000000000000"));

        await StartAsync("a", 1, epoch: 1000);

        await UntilAsync(() => Counts() is [1], "a has the new stream's shard");
        workers[0].Holder.Held.Values.Single().Lease.Checkpoint.ShouldBe(Checkpoint.TrimHorizon);
        (await workers[0].Store.ListAsync(default)).Select(static lease => lease.Key).ShouldBe(["shardId-000000000000"]);
    }

    [EmulatorFact]
    public async Task Start_OneOfSeveralStreamsWasMadeAgain_IsReadFromItsOldestRecordAlsoAtLatest()
    {
        await PutAsync(At("1:orders:1000:shardId-000000000000", "17"));

        await StartAsync("a", 1, epoch: 2000, new("orders", "1", 2000), new("returns", "1", 2000));

        await UntilAsync(() => Counts() is [2], "a has both streams' shards");
        workers[0].Holder.Held.Values.Select(static term => $"{term.Stream} {term.Lease.Checkpoint}").Order().ShouldBe(
            ["orders TRIM_HORIZON", "returns LATEST"]);
    }

    [EmulatorFact]
    public async Task Settle_AnotherFormat_IsRefusedUnderALivingWorkerAndMovesAllOfADeadOnesLease()
    {
        var (time, item) = (new ManualTimeProvider(), LeaseRowTests.Kcl3);
        await PutAsync(item);
        var options = new TableLeaseStoreOptions
        {
            ApplicationName = application,
            WorkerId = "a",
            Streams = [new("orders", "7", 100)],
            LeaseKeyFormat = LeaseKeyFormat.MultiStream,
            Shards = new FixedShards(1),
            DynamoDb = client,
            TimeProvider = time,
        };
        var table = new DynamoLeaseTable(options);

        (await Should.ThrowAsync<LeaseStoreException>(SettleAsync())).Message.ShouldContain("stop all workers");
        await SettleAsync();

        var moved = await ItemAsync((await table.ReadAllAsync(isConsistent: true, default)).Single().Key);
        (moved["streamName"].S, moved["shardId"].S).ShouldBe(("7:orders:100", item["leaseKey"].S));
        (moved["checkpoint"].S, moved["pendingCheckpoint"].S).ShouldBe((item["checkpoint"].S, item["pendingCheckpoint"].S));
        moved["pendingCheckpointState"].B.ToArray().ShouldBe([1, 2, 3]);
        moved["parentShardId"].SS.ShouldBe(item["parentShardId"].SS, ignoreOrder: true);

        // Only the first time does the counter change.
        async Task SettleAsync()
        {
            var settling = new KeyMigration(options, table, NullLogger.Instance).SettleAsync(default);
            await time.WaitForTimerAsync(options.LeaseDuration);
            await client.PutItemAsync(application, new(LeaseRowTests.Kcl3) { ["leaseCounter"] = new() { N = "9999" } });
            time.Advance(options.LeaseDuration);
            await settling;
        }
    }

    [EmulatorFact]
    public async Task Stop_WorkersOfKcl3ReportMetrics_AssignsTheLeasesToThoseThatLive()
    {
        var metrics = $"{application}-WorkerMetricStats";
        await client.CreateTableAsync(metrics, [new("wid", KeyType.HASH)], [new("wid", ScalarAttributeType.S)], new(1, 1));
        await StartAsync("a", 30);
        await UntilAsync(() => Counts() is [30], "a has all");
        var now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        await client.PutItemAsync(metrics, new() { ["wid"] = new("java-0"), ["lut"] = LeaseRow.Of(now - 100) });
        await client.PutItemAsync(metrics, new() { ["wid"] = new("java-1"), ["lut"] = LeaseRow.Of(now) });
        await client.PutItemAsync(
            application, new() { ["leaseKey"] = new("java-2"), ["entityType"] = new("WORKER_METRIC_STATS"), ["lut"] = LeaseRow.Of(now) });

        await workers[0].Store.StopAsync(default);

        (await workers[0].Store.ListAsync(default)).Select(static lease => lease.Holder).Distinct().Order().ShouldBe(["java-1", "java-2"]);
        LeaseRow.Read(LeaseRowTests.Kcl3)!.HasThroughput.ShouldBeTrue();
    }

    [EmulatorFact]
    public async Task Sync_LeaseIsDeletedUnderAWorkerThatBeganAtLatest_ContinuesAtItsCheckpoint()
    {
        var seen = await StartAtCheckpointAsync();

        await client.DeleteItemAsync(application, new() { ["leaseKey"] = new(seen.Lease.Key) });

        await UntilAsync(() => log.Text.Contains("were deleted or lost"), "the warning");
        (await NextTermAsync(seen)).Lease.Checkpoint.ShouldBe(seen.Lease.Checkpoint);
    }

    [EmulatorFact]
    public async Task Sync_LeaseIsRestoredUnderAWorker_IsReported_AndReadFromItsCheckpoint()
    {
        var seen = await StartAtCheckpointAsync();

        await client.PutItemAsync(application, At(seen.Lease.Key, "3"));

        await UntilAsync(() => log.Text.Contains("were restored or replaced"), "the warning");
        (await NextTermAsync(seen)).Lease.Checkpoint.ShouldBe(new Checkpoint("3"));
    }

    private async Task<LeaseTerm> StartAtCheckpointAsync()
    {
        await PutAsync(new(At("shardId-000000000000", "17")) { ["leaseCounter"] = new() { N = "1000" } });
        await StartAsync("a", 1, epoch: 2000, new StreamIdentity("orders"));
        await UntilAsync(() => Counts() is [1], "a has the shard");
        return workers[0].Holder.Held.Values.Single();
    }

    private async Task<LeaseTerm> NextTermAsync(LeaseTerm former)
    {
        LeaseTerm? next = null;
        await UntilAsync(() => (next = workers[0].Holder.Held.Values.FirstOrDefault(term => term != former)) is not null, "another term");
        return next!;
    }

    private static Dictionary<string, AttributeValue> At(string key, string checkpoint, string? parent = null)
    {
        var item = new Dictionary<string, AttributeValue>
        {
            ["leaseKey"] = new() { S = key },
            ["leaseCounter"] = new() { N = "5" },
            ["checkpoint"] = new() { S = checkpoint },
            ["checkpointSubSequenceNumber"] = new() { N = "0" },
            ["ownerSwitchesSinceCheckpoint"] = new() { N = "0" },
        };
        if (parent is not null)
            item["parentShardId"] = new() { SS = [parent] };
        return item;
    }

    /// <summary>Puts a row before any worker of ours has run.</summary>
    private async Task PutAsync(Dictionary<string, AttributeValue> item)
    {
        using var limit = new CancellationTokenSource(patience);
        await new LeaseTableSchema(client, application, $"{application}-Workers", TimeProvider.System)
            .PrepareAsync(limit.Token);
        await client.PutItemAsync(application, item, limit.Token);
    }

    private async Task StartAsync(string name, int shards, long? epoch = null, params StreamIdentity[] streams)
    {
        var options = new TableLeaseStoreOptions
        {
            ApplicationName = application,
            WorkerId = name,
            Streams = streams.Length > 0 ? streams : [new StreamIdentity("events")],
            InitialPosition = streams.Length > 0 ? Checkpoint.Latest : Checkpoint.TrimHorizon,
            Shards = new FixedShards(shards, epoch),
            DynamoDb = client,
            LeaseDuration = TimeSpan.FromSeconds(shards == 30 ? 10 : 4),
        };
        var worker = (Store: new TableLeaseStore(options, new Logger<TableLeaseStore>(log)), Holder: new RecordingHolder(TimeProvider.System));
        workers.Add(worker);
        using var limit = new CancellationTokenSource(patience);
        await worker.Store.StartAsync(worker.Holder, limit.Token);
    }

    private List<int> Counts() => [.. workers.Select(static worker => worker.Holder.Held.Count)];

    private async Task<Dictionary<string, AttributeValue>> ItemAsync(string key) =>
        (await client.GetItemAsync(new GetItemRequest
        {
            TableName = application,
            ConsistentRead = true,
            Key = new() { ["leaseKey"] = new() { S = key } },
        })).Item;

    private Task UntilAsync(Func<bool> condition, string what) =>
        Eventually.Until(condition, () => $"{what}; held: {string.Join('/', Counts())}");
}
