namespace DivvyNode.Tests;

public sealed class BadgeTests
{
    [Fact]
    public async Task Badge_SurvivesTheCrashOfItsOwner()
    {
        await using var cluster = await TestCluster.StartAsync<Program>(instances: 3);
        var client = cluster.CreateClient();
        await client.PutAsync("/players/ann/badges/gold", null);

        await cluster.OwnerOf("ann").CrashAsync();

        Assert.Equal("""["gold"]""", await client.GetStringAsync("/players/ann/badges"));
    }
}
