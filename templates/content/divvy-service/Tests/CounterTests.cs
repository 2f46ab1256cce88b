namespace DivvyService.Tests;

public sealed class CounterTests
{
    [Fact]
    public async Task Counter_MovesWithItsShard()
    {
        await using var cluster = await TestCluster.StartAsync<Program>(instances: 3);
        var client = cluster.CreateClient();
        await client.PostAsync("/counters/apples", null);

        await cluster.MoveAsync("apples");

        var response = await client.PostAsync("/counters/apples", null);
        Assert.Equal("2", await response.Content.ReadAsStringAsync());
    }
}
