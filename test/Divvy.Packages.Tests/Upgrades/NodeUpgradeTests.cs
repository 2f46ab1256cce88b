using System.Net;
using Divvy.Packages.Tests.Programs;
using Divvy.TestKit;
using Xunit.Abstractions;

namespace Divvy.Packages.Tests.Upgrades;

[Trait("Category", "Slow")]
public sealed class NodeUpgradeTests(ITestOutputHelper output)
{
    private const string Release = "8242bbb";

    [ReleasedFact(Release)]
    [Trait("Category", "Long")]
    public async Task RollingUpgrade_OfThreeNodesUnderLoad_FailsNoRequest()
    {
        await using var stage = new Stage();
        var released = await UpgradeTests.BuildReleasedAsync(stage.Folder.File("released"), Release, "samples/Scores");
        using var beside = new TempDirectory("released");
        var older = await TestProgram.BuildAsync(
            beside, "Tally", TestProgram.SourceOf("Tally"), $"-p:Assemblies={Path.GetDirectoryName(Stage.Sample("Scores", released))}");
        var newer = await TestProgram.BuildAsync(stage.Folder, "Tally");
        var nodes = new NodeSet(stage, 3);
        string[] patient = ["--Divvy:Node:SessionTtl=30s", "--Divvy:Node:ElectionTimeout=2s", "--Divvy:Store:WriteTimeout=00:01:00"];
        await nodes.StartAllAsync(older, _ => patient);
        await nodes.PlayAsync([], 0, 1, 2);

        List<(string Player, long Score)> scores = [];
        string[] admins = [.. nodes.All.Select(_ => $"127.0.0.1:{FreePort.Probe()}")];
        foreach (var node in nodes.All)
        {
            if (node > 0)
            {
                (await VersionAsync()).ShouldContain("3.4.23", customMessage: "a member is still of the release");
                (await HasUnmovedValuesAsync(stage, admins[0])).ShouldBeTrue("the release cannot hold a value table");
            }

            // As behind a load balancer: requests go to the other two nodes, which forward to the one that is replaced.
            var load = new SteadyLoad<(string, long)>(200, async number =>
            {
                var (route, name) = (number % 4 < 2 ? "players" : "tallies", $"p{number % 49}");
                return ($"{route}/{name}", await nodes.ScoreAsync((node + 1 + (number % 2)) % 3, name, route));
            });
            await using (load)
            {
                await UntilMoreAsync(load);
                nodes[node].Terminate();
                (await nodes[node].WaitForExitAsync(Stage.Patience)).ShouldBe(0, nodes[node].Tail());
                nodes.Start(node, newer, [.. patient, $"--Divvy:Node:Admin={admins[node]}"]);
                await nodes.UntilStartedAsync(node);
                await UntilMoreAsync(load);
            }

            output.WriteLine($"node {node}: {load}");
            load.Failures.ShouldBeEmpty(stage.Tails);
            scores.AddRange(load.Answers);
        }

        foreach (var player in scores.GroupBy(one => one.Player, one => (int)one.Score))
            player.Order().ShouldBe(Enumerable.Range(1, player.Count()), player.Key);
        foreach (var url in nodes.Urls)
        {
            await stage.UntilAsync("the end of the time for older peers", async () =>
                (await stage.Http.GetAsync($"{url}/_divvy/calls/game")).StatusCode == HttpStatusCode.Unauthorized);
        }
        (await nodes.ScoreAsync(0, "p1", "tallies")).ShouldBe(scores.Count(score => score.Player == "tallies/p1") + 1);
        await stage.UntilAsync("the current version", async () => (await VersionAsync()).Contains("3.6.0"));
        await AwaitValueTableAsync(stage, nodes, admins[0]);

        Task<string> VersionAsync() => stage.Http.GetStringAsync($"http://{admins[0]}/version");

        Task UntilMoreAsync(SteadyLoad<(string, long)> load)
        {
            var wanted = load.Answers.Count + 400;
            return stage.UntilAsync("responses", () => Task.FromResult(load.Answers.Count >= wanted));
        }
    }

    private static Task AwaitValueTableAsync(Stage stage, NodeSet nodes, string admin)
    {
        var score = 0;
        return stage.UntilAsync("the move into a value table", async () =>
        {
            (await nodes.ScoreAsync(1, "extra", "players")).ShouldBe(++score);
            return !await HasUnmovedValuesAsync(stage, admin);
        });
    }

    /// <summary>The store rejects a filter by revision once the range includes a value table.</summary>
    private static async Task<bool> HasUnmovedValuesAsync(Stage stage, string admin)
    {
        var range = new { key = "/values/"u8.ToArray(), range_end = "/values0"u8.ToArray(), min_mod_revision = 2, limit = 1 };
        using var response = await stage.Http.PostAsJsonAsync($"http://{admin}/v3/kv/range", range);
        var body = await response.Content.ReadAsStringAsync();
        if (body.Contains("have no revisions"))
            return false;
        response.EnsureSuccessStatusCode();
        return body.Contains("\"kvs\"");
    }
}
