using System.Text.Json;
using Divvy.Cli.Values;
using Divvy.Client.Storage;
using Divvy.Commands.Output;
using Divvy.Coordination.Admin;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Divvy.TestKit.Databases;

namespace Divvy.Cli.Tests.Values;

/// <summary><c>export</c> and <c>import</c> against real servers and owners.</summary>
[Trait("Category", "Slow")]
public sealed class ValueTransferTests
{
    [InstalledFact("initdb")]
    public async Task Transfer_ToPostgreSqlAndAnotherNumberOfShards_KeepsEveryByte()
    {
        await using var database = new Postgres();
        await database.InitializeAsync();
        await using var source = await ValueCluster.StartAsync("--shards 3", "a");
        await using var target = await ValueCluster.StartAsync("--shards 12");
        target.ConfigureStore = store => (store.ConnectionString, store.Loading) = (database.Connection, ValueLoading.OnDemand);
        await target.AddInstanceAsync("a");
        var dice = new Random(33);
        // The longest key has more names than a page has values, so cursors point into it, and
        // some values fill pages by their size.
        ValueView[] values =
        [
            .. Enumerable.Range(0, 500).Select(number => ValueFileTests.RandomValue(dice) with { Name = $"{number}" }),
            .. Enumerable.Range(0, 1_100).Select(number => new ValueView(new('/', 1_024), "1"u8.ToArray(), $"{number}".PadRight(1_024, '&'))),
            .. Enumerable.Range(0, 24).Select(number => new ValueView("large", new byte[200_000], $"n{number}")),
        ];
        var lines = values.Select(value => ValueLine.Format(value)).ToArray();

        await source.ImportAsync(lines);
        var exported = await source.ExportAsync();
        (await target.ImportAsync(exported)).ShouldStartWith("Imported 1,624 values in ");

        exported.Order(StringComparer.Ordinal).SequenceEqual(lines.Order(StringComparer.Ordinal)).ShouldBeTrue();
        (await target.ExportAsync()).Order(StringComparer.Ordinal).SequenceEqual(lines.Order(StringComparer.Ordinal)).ShouldBeTrue();
        await target.RunAsync("values delete large --name n0");
        await target.RunAsync("values get large --name n0", ExitCode.NotFound);
        (await target.RunAsync("values list large")).Split('\n').Count(line => line.StartsWith("large")).ShouldBe(23);
    }

    [Fact]
    public async Task Transfer_ThroughMovesSplitsMergesAndACrash_HasEveryValueOnce()
    {
        await using var cluster = await ValueCluster.StartAsync("--layout ranges --shards 2 --session-ttl 2s", "a", "b");
        var lines = Enumerable.Range(0, 7_000).Select(number => $$"""{"key":"k{{number}}","value":{{number}}}""").ToArray();
        var faults = new Queue<Func<Task>>();
        using var turn = new SemaphoreSlim(1);
        // Each fault comes after the server has chosen the shard and its owner, and before the owner admits the request.
        cluster.Intercept = async (http, next) =>
        {
            await turn.WaitAsync();
            await (faults.TryDequeue(out var fault) ? fault() : Task.CompletedTask).ContinueWith(_ => turn.Release(), TaskScheduler.Default);
            await next(http);
        };
        var done = 0;
        Func<Task>[] reshape = [() => ChangeAsync("split"), Pass, () => ChangeAsync("merge"), Pass, () => ChangeAsync("move"), Pass];

        faults = new(reshape);
        await cluster.ImportAsync(lines);
        faults = new([.. reshape, CrashAsync]);
        var exported = await cluster.ExportAsync();

        done.ShouldBe(7);
        exported.Order(StringComparer.Ordinal).ShouldBe(lines.Order(StringComparer.Ordinal));

        static Task Pass() => Task.CompletedTask;

        async Task ChangeAsync(string change)
        {
            await Eventually.HoldsAsync(async () =>
            {
                var shards = JsonSerializer.Deserialize<Coordination.Admin.ShardView[]>(await cluster.RunAsync("shards -o json"), JsonSerializerOptions.Web)!;
                var (first, second) = shards.OrderBy(shard => shard.Range).ToArray() is [var one, var two, ..] ? (one, two) : default;
                if (change == "merge" && first.Owner != second.Owner)
                    await cluster.RunAsync($"move {second.Id} --to {first.Owner}");
                await cluster.RunAsync($"{change} {first.Id}" + (change == "move" ? $" --to {(first.Owner == "a" ? "b" : "a")}" : ""));
            });
            done++;
        }

        async Task CrashAsync()
        {
            cluster.Instances.ToList().ForEach(instance => instance.GetHost().Kill());
            await cluster.AddInstanceAsync("c");
            done++;
        }
    }

    [Fact]
    public async Task Import_OfFilesWithProblems_SaysWhatWasWritten()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 2", "a");
        var good = Enumerable.Range(1, 1_001).Select(number => $$"""{"key":"k{{number}}","value":1}""").ToArray();

        (await cluster.ImportAsync([.. good, "", "oops"], ExitCode.Usage)).ShouldContain("in.jsonl, line 1003: it is not a JSON object");
        (await cluster.ExportAsync()).ShouldBeEmpty();
        (await cluster.RunAsync("values import -", ExitCode.Usage, string.Join('\n', [.. good, "oops"])))
            .ShouldMatch("standard input, line 1002: it is not a JSON object");
        string[] tooLarge = [.. good, $$"""{"key":"huge","value":"{{new string('x', 300_000)}}"}"""];
        (await cluster.ImportAsync(tooLarge, ExitCode.Failed)).ShouldMatch("line 1002: .*'huge'.*MaxValueBytes.*Nothing was imported");
        (await cluster.RunAsync("values import -", ExitCode.Failed, string.Join('\n', tooLarge)))
            .ShouldMatch("line 1002: .*'huge'.*MaxValueBytes.*Nothing was imported");
        (await cluster.ExportAsync()).ShouldBeEmpty();
        await cluster.ImportAsync(good);
        (await cluster.ImportAsync(
        [
            """{"key":"k1","value":2}""", """{"key":"k1","value":3}""", """{"key":"k2","value":4,"expires":"2001-01-01T00:00:00Z"}""",
        ])).Split('\n')[0].ShouldEndWith("and skipped 1 value that had expired.");
        (await cluster.RunAsync("values get k1")).ShouldBe("3");
        (await cluster.RunAsync("values get k2")).ShouldBe("1");
    }
}
