using Divvy.Core.Keys;
using Divvy.TestKit;
using Xunit.Abstractions;

namespace Divvy.Torture.Tests.Containment;

/// <summary>Real crashes of real processes (E27). The long run has every kind of work in every setup.</summary>
/// <remarks>Three crashes suffice only while no other session ends, so the tests that count them run alone.</remarks>
[Trait("Category", "Slow")]
public sealed class DeadlyWorkTests(ITestOutputHelper output)
{
    private static readonly string[] kinds = ["message", "effect", "call", "timer", "projection", "record", "http", "typed", "nested", "activation"];
    private static readonly string[] bugs = ["overflow", "failfast", "memory"];

    [InstalledFact("initdb")]
    [Trait("Category", "Alone")]
    public Task Work_OnNodesWithPostgreSql_IsQuarantined() => RunAsync("postgresql", round: 1);

    [Fact]
    [Trait("Category", "Alone")]
    public Task Work_OnNodes_IsQuarantined() => RunAsync("embedded", round: 0);

    [Fact]
    [Trait("Category", "Alone")]
    public Task Work_WithASeparateServer_IsQuarantined() => RunAsync("servers", round: 2);

    [InstalledFact("initdb")]
    public async Task Quarantine_AfterAllNodesWithoutDisksHaveDied_StillHolds()
    {
        await using var cluster = new SupervisedCluster();
        await cluster.StartAsync("postgresql");
        cluster.SetBug("deadly-call", "failfast");
        await TriggerAsync(cluster, "call", "deadly-call");
        await cluster.WaitUntilWholeAsync();

        await Task.WhenAll(Enumerable.Range(0, 3).Select(cluster.KillAsync));

        await ServeAllAsync(cluster, _ => true);
        await Eventually.Until(async () => (await cluster.ReadAsync("quarantine"))?.AsArray().Count == 1, "the inherited quarantine");
    }

    /// <summary>In a container, .NET throws before the kernel kills. Any thread can get that exception.</summary>
    [Fact]
    public async Task Work_ThatFillsALimitedHeap_LeavesOtherKeysServed()
    {
        await using var cluster = new SupervisedCluster();
        await cluster.StartAsync("embedded", heapLimit: "0x10000000");
        cluster.SetBug("deadly-message", "memory");

        await cluster.StartWorkAsync("message", "deadly-message");

        await Eventually.Until(
            () => Task.FromResult(cluster.Crashes + cluster.Lines.Count(line => line.Contains("deadly-message") && line.Contains("OutOfMemory")) >= RunLength.Pick(3, 6)),
            () => $"the attempts. {cluster.Tails}");
        await ServeAllAsync(cluster, _ => true);
        output.WriteLine($"{cluster.Crashes} crashes");
        cluster.Crashes.ShouldBeLessThanOrEqualTo(3);
        (await ParkedKeysAsync(cluster)).ShouldBeSubsetOf(["deadly-message"]);
    }

    [Fact]
    [Trait("Category", "Alone")]
    public async Task Kills_AtRandom_QuarantineNothing()
    {
        await using var cluster = new SupervisedCluster();
        await cluster.StartAsync("embedded");
        var random = new Random(1);

        for (var kill = 0; kill < RunLength.Pick(2, 100); kill++)
        {
            // The suspects of a kill run right after it is judged, so the next kill comes then.
            var judged = cluster.Judgements;
            await Task.Delay(random.Next(1500));
            await cluster.KillOwnerAsync(random);
            await Eventually.Until(() => cluster.Judgements > judged, $"the judgement of kill {kill}");
        }

        await ServeAllAsync(cluster, _ => true);
        cluster.Lines.Where(line => line.Contains("quarantined", StringComparison.Ordinal)).ShouldBeEmpty();
        (await ParkedKeysAsync(cluster)).ShouldBeEmpty();
        output.WriteLine($"{cluster.Crashes} kills, {cluster.Judgements} judged");
    }

    private static async Task<string[]> ParkedKeysAsync(SupervisedCluster cluster)
    {
        string[]? keys = null;
        await Eventually.Until(async () =>
        {
            keys = (await cluster.ReadAsync("entities/work"))?["items"]!.AsArray().Select(item => (string)item!["key"]!).ToArray();
            return keys is not null;
        }, "the parked work");
        return keys!;
    }

    private static Task ServeAllAsync(SupervisedCluster cluster, Func<string, bool> isInnocent) => Parallel.ForEachAsync(
        Enumerable.Range(0, SupervisedCluster.Keys).Select(number => $"key-{number}").Where(isInnocent),
        new ParallelOptions { MaxDegreeOfParallelism = 16 },
        (key, _) => new(Eventually.Until(async () => SupervisedCluster.IsSuccess(await cluster.StartWorkAsync("none", key)), () => $"{key}. {cluster.Tails}")));

    /// <summary>Stored work is started once. A request is repeated until it is rejected.</summary>
    private static async Task TriggerAsync(SupervisedCluster cluster, string kind, string key)
    {
        if (kind is "activation")
        {
            var shards = (await cluster.ReadAsync("shards"))!.AsArray();
            var owner = (string?)shards.Single(shard => (string?)shard!["id"] == "7")!["owner"];
            await cluster.RunAsync("move", "7", "--to", shards.Select(shard => (string)shard!["owner"]!).First(other => other != owner), "-n", "deadly");
        }
        else if (kind is "call" or "typed" or "http")
        {
            await Eventually.Until(
                async () => !SupervisedCluster.IsSuccess(await cluster.StartWorkAsync(kind, key)) && (await cluster.ReadAsync("quarantine"))?.AsArray().Count > 0,
                () => $"the rejection after {cluster.Crashes} crashes. {cluster.Tails}");
        }
        else if (kind is not "record")
        {
            await cluster.StartWorkAsync(kind, key);
        }
    }

    private static async Task ReleaseAsync(SupervisedCluster cluster, string kind, string key, string listedKey)
    {
        cluster.SetBug(key, "fixed");
        (await cluster.RunAsync("quarantine", "release", listedKey, "-n", "deadly")).ShouldStartWith("Released.");
        if (kind is "call" or "typed" or "http")
            await Eventually.Until(async () => SupervisedCluster.IsSuccess(await cluster.StartWorkAsync(kind, key)), "the request");
        await Eventually.Until(() => Task.FromResult(cluster.Lines.Contains($"{key} has run")), () => $"the released work. {cluster.Tails}");
        await Eventually.HoldsAsync(async () => (await ParkedKeysAsync(cluster)).ShouldBeEmpty());
    }

    private async Task RunAsync(string setup, int round)
    {
        await using var cluster = new SupervisedCluster();
        await cluster.StartAsync(setup);
        List<int> counts = [];
        foreach (var kind in RunLength.Pick([kinds[round]], kinds))
            counts.Add(await CountCrashesAsync(cluster, kind, bugs[(Array.IndexOf(kinds, kind) + round) % bugs.Length]));

        counts.ShouldAllBe(count => count <= 3);
    }

    private async Task<int> CountCrashesAsync(SupervisedCluster cluster, string kind, string bug)
    {
        var key = $"deadly-{kind}";
        var listedKey = kind switch { "activation" => "7", "record" => "log/0", _ => key };
        await cluster.WaitUntilWholeAsync();
        // Filling the memory takes seconds. A move meanwhile would start the same work in a second process.
        if (bug is "memory")
            await cluster.HoldMovesAsync();
        var before = cluster.Crashes;

        cluster.SetBug(key, bug);
        await TriggerAsync(cluster, kind, key);

        await Eventually.Until(
            async () => (await cluster.ReadAsync("quarantine"))?.AsArray().Count > 0, () => $"the quarantine after {cluster.Crashes - before} crashes. {cluster.Tails}");
        if (bug is "memory")
            await cluster.AllowMovesAsync();
        await ServeAllAsync(cluster, other => kind is not "activation" || !HashRange.Equal(7, 20).Contains(KeyHash.Of(other)));
        await Eventually.HoldsAsync(async () => (await cluster.RunAsync("safe")).ShouldContain($"'{listedKey}' has crashed instances"));
        (await cluster.ReadAsync("quarantine"))!.AsArray().Select(one => (string?)one!["key"]).ShouldBe([listedKey]);
        (await cluster.GetAsync("/metrics")).ShouldMatch("""divvy_quarantined\{(?!.*key=).*method=".*\} 1""");
        if (kind is not "activation")
            await Eventually.HoldsAsync(async () => (await ParkedKeysAsync(cluster)).ShouldBe(kind is "message" or "timer" or "effect" ? [key] : []));
        await ReleaseAsync(cluster, kind, key, listedKey);
        output.WriteLine($"{kind}, {bug}: {cluster.Crashes - before} crashes");
        if (cluster.Crashes - before > 3)
            output.WriteLine(cluster.Timeline);
        return cluster.Crashes - before;
    }
}
