using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Coordination.Admin;
using Divvy.Coordination.Safety;
using Divvy.WebConsole.Tests.Clusters;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.WebConsole.Tests.Deciding;

[Trait("Category", "Slow")]
public sealed class FullStoreTests
{
    private static readonly ValueChange Value = new(new byte[50_000]);

    [Fact]
    public async Task Store_WarnsBeforeItsFirstRejection_ButNotBecauseOfOldVersions()
    {
        await using var cluster = await TestCluster.StartAsync(configure: options => options.Store.QuotaBytes = 4 << 20);
        await cluster.SendAsync("namespaces", new { name = "game", shards = 1 });
        await cluster.RunAsync(services => services.AddShardStore("game").Configure<ShardHostOptions>(options =>
        {
            options.InstanceId = "a";
            options.Servers = [cluster.AddressOf(0)];
            options.Credentials.Token = TestCluster.Admin;
        }));
        await cluster.SettleAsync("game", "a=1");
        for (var write = 0; write < 100; write++)
        {
            (await WriteAsync(cluster, "same")).ShouldBe(HttpStatusCode.OK);
            (await FillAsync(cluster)).ShouldBeLessThan(0.8);
        }

        var key = 0;
        while (await FillAsync(cluster) <= 0.81)
            (await WriteAsync(cluster, $"{key++}")).ShouldBe(HttpStatusCode.OK);
        (await ReasonsAsync(cluster)).ShouldMatch(@"warning: the store has used 8\d% of its space for values");
        while (await WriteAsync(cluster, $"{key++}") == HttpStatusCode.OK)
            key.ShouldBeLessThan(100);

        (await ReasonsAsync(cluster)).ShouldContain("no: the store is full");
    }

    private static async Task<HttpStatusCode> WriteAsync(TestCluster cluster, string key)
    {
        using var response = await cluster.Api.PutAsJsonAsync($"namespaces/game/values/value?key={key}", Value);
        return response.StatusCode;
    }

    private static async Task<string> ReasonsAsync(TestCluster cluster) =>
        string.Join('\n', (await cluster.GetAsync<DeployVerdict>("safety")).Reasons.Select(one => $"{one.Answer}: {one.Text}"));

    private static async Task<double> FillAsync(TestCluster cluster)
    {
        var metrics = await cluster.Api.GetStringAsync("/metrics");
        double Read(string name) => double.Parse(Regex.Match(metrics, $@"\n{name}\S* (\S+)").Groups[1].Value, CultureInfo.InvariantCulture);
        return Read("divvy_store_used_bytes") / Read("divvy_store_value_limit_bytes");
    }
}
