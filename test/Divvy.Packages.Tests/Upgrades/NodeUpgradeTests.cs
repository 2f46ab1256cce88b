using Xunit.Abstractions;

namespace Divvy.Packages.Tests.Upgrades;

[Trait("Category", "Slow")]
public sealed class NodeUpgradeTests(ITestOutputHelper output)
{
    private const string Release = "8242bbb";

    [ReleasedFact(Release)]
    public async Task RollingUpgrade_OfThreeNodesUnderLoad_FailsNoRequest()
    {
        await using var stage = new Stage();
        var released = await UpgradeTests.BuildReleasedAsync(stage.Folder.File("released"), Release, "samples/Scores");
        var nodes = new NodeSet(stage, 3);
        string[] patient = ["--Divvy:Node:SessionTtl=30s", "--Divvy:Node:ElectionTimeout=2s", "--Divvy:Store:WriteTimeout=00:01:00"];
        await nodes.StartAllAsync(Stage.Sample("Scores", released), _ => patient);
        await nodes.PlayAsync([], 0, 1, 2);

        List<(string Player, long Score)> scores = [];
        foreach (var node in nodes.All)
        {
            // As behind a load balancer: requests go to the other two nodes, which forward to the one that is replaced.
            var load = new SteadyLoad<(string, long)>(100, async number =>
                ($"p{number % 49}", await nodes.ScoreAsync((node + 1 + (number % 2)) % 3, $"p{number % 49}")));
            await using (load)
            {
                await UntilMoreAsync(load);
                nodes[node].Terminate();
                (await nodes[node].WaitForExitAsync(Stage.Patience)).ShouldBe(0, nodes[node].Tail());
                nodes.Start(node, Stage.Sample("Scores"), patient);
                await nodes.UntilStartedAsync(node);
                await UntilMoreAsync(load);
            }

            output.WriteLine($"node {node}: {load}");
            load.Failures.ShouldBeEmpty(stage.Tails);
            scores.AddRange(load.Answers);
        }

        foreach (var player in scores.GroupBy(one => one.Player, one => (int)one.Score))
            player.Order().ShouldBe(Enumerable.Range(1, player.Count()), player.Key);

        Task UntilMoreAsync(SteadyLoad<(string, long)> load)
        {
            var wanted = load.Answers.Count + 200;
            return stage.UntilAsync("responses", () => Task.FromResult(load.Answers.Count >= wanted));
        }
    }
}
