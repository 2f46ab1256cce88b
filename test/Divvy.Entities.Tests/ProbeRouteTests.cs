using Divvy.Client.Hosting;
using Divvy.Entities.Tests.Fixtures;
using Microsoft.AspNetCore.Builder;

namespace Divvy.Entities.Tests;

public sealed class ProbeRouteTests
{
    [Theory]
    [InlineData("/own/{code}", "Healthy")]
    [InlineData("/own/{**path}", "Healthy")]
    [InlineData("/own/health", "own")]
    public async Task Probe_GivesWayOnlyToItsOwnPath(string pattern, string expected)
    {
        await using var world = await Web.StartAsync(
            routes =>
            {
                routes.MapGroup("/own").MapShardProbes();
                routes.Map(pattern, () => "own");
            },
            instances: 1);

        (await world.Cluster.CreateClient().GetStringAsync("/own/health")).ShouldBe(expected);
    }
}
