namespace Divvy.Packages.Tests.Platforms;

[Trait("Category", "Slow")]
public sealed class NetworkTests
{
    [Fact]
    public async Task Nodes_WithAnIPv6PodAddress_FormOneCluster()
    {
        await using var stage = new Stage();
        var nodes = new NodeSet(stage, 3, "[::1]") { Environment = { ["POD_IP"] = "::1" } };
        await nodes.StartAllAsync(Stage.Sample("Scores"), node => ["--Divvy:Node:Address=", $"--Divvy:Node:Port={nodes.Ports[node]}"]);

        Dictionary<string, long> scores = [];
        foreach (var node in nodes.All)
            await nodes.PlayAsync(scores, node);
    }
}
