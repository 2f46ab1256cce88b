using Divvy.TestKit;

namespace Divvy.Cli.Tests.Backups;

/// <summary>One of three node processes is restored, and the others start with empty directories.</summary>
[Trait("Category", "Slow")]
public sealed class NodeRestoreTests
{
    private const string ExpectsAll = "--bootstrap-expect=3";

    [InstalledFact("bash")]
    public async Task Start_ExpectingAllNodes_InAnyOrder_JoinsTheRestoredCluster()
    {
        await using var nodes = new MemberProcesses();
        await SaveBackupAsync(nodes);
        foreach (var (restored, isLate) in new[] { (0, false), (2, false), (1, true) })
        {
            var said = await RestoreAsync(nodes, restored);
            var first = MemberProcesses.All.Where(node => !isLate || node != restored).ToList();

            first.ForEach(node => nodes.StartNode(node, ExpectsAll));
            if (isLate)
            {
                // A node logs this after 5 s.
                await Task.WhenAll(first.Select(node => nodes.WaitForLineAsync(node, "looks for its cluster")));
                nodes.StartNode(restored, ExpectsAll);
            }

            foreach (var node in MemberProcesses.All)
            {
                await nodes.WaitForLineAsync(node, "Node is ready");
                said.ShouldContain(await nodes.ClusterOfAsync(node));
                (await nodes.ReadAsync(node)).ShouldBe("saved");
            }
        }
    }

    [InstalledFact("bash")]
    public async Task Start_AfterTheEmptyNodesHaveBootstrapped_FailsReadinessUntilOneClusterIsLeft()
    {
        await using var nodes = new MemberProcesses();
        await SaveBackupAsync(nodes);
        var said = await RestoreAsync(nodes, 2);
        nodes.StartNode(0);
        nodes.StartNode(1);
        await nodes.WaitForReadinessAsync(true, 0, 1);

        nodes.StartNode(2);

        await Task.WhenAll(MemberProcesses.All.Select(node => nodes.WaitForLineAsync(node, "its peers have formed two clusters")));
        await nodes.WaitForReadinessAsync(false, MemberProcesses.All);
        said.ShouldContain(await nodes.ClusterOfAsync(2));
        foreach (var command in (string[])["safe", "doctor"])
            (await nodes.RunAsync($"if divvy {command} --server {nodes.Admin(0)}; then exit 1; fi")).ShouldContain("two clusters");
        await nodes.KillAsync(0, 1);
        await nodes.RunAsync("rm -r game-0 game-1");
        nodes.StartNode(0);
        nodes.StartNode(1);
        await nodes.WaitForReadinessAsync(true, MemberProcesses.All);
        (await nodes.ReadAsync(0)).ShouldBe("saved");
    }

    [InstalledFact("bash")]
    public async Task Start_OfTwoNodesThatWereBothRecovered_KeepsTheirData_AndReportsTwoClusters()
    {
        await using var nodes = new MemberProcesses();
        await SaveBackupAsync(nodes);
        await nodes.KillAsync(0, 1);
        await nodes.RunAsync("for node in 0 1; do divvy store recover --data-dir game-$node/node --force-new-cluster; done");

        nodes.StartNode(0);
        nodes.StartNode(1);

        foreach (var node in (int[])[0, 1])
        {
            await nodes.WaitForLineAsync(node, "have removed each other");
            Directory.Exists($"{nodes.Volume(node)}/node/member.removed").ShouldBeFalse();
        }
    }

    private static async Task SaveBackupAsync(MemberProcesses nodes)
    {
        nodes.StartNode(0);
        nodes.StartNode(1);
        await nodes.WaitForReadinessAsync(true, 0, 1);
        await nodes.WriteAsync("saved");
        await nodes.RunAsync($"divvy store snapshot save backup.db --endpoints {nodes.Admin(0)}");
    }

    private static async Task<string> RestoreAsync(MemberProcesses nodes, int node)
    {
        await nodes.KillAsync(MemberProcesses.All);
        var command = Recipe.Under("Restoring nodes").Single().Replace("10.0.0.1-7400", $"game-{node}")
            .Replace("10.0.0.1:7400", $"127.0.0.1:{nodes.RaftPorts[node]}").Replace("/var/lib/game", $"game-{node}/node");
        return await nodes.RunAsync($"rm -rf game-?; {command}");
    }
}
