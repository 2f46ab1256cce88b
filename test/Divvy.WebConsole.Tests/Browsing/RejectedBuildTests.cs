using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Entities;
using Divvy.WebConsole.Tests.Clusters;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;

namespace Divvy.WebConsole.Tests.Browsing;

[Collection(nameof(Chromium))]
[Trait("Category", "Slow")]
public sealed class RejectedBuildTests(Chromium chromium)
{
    [BrowserFact]
    public async Task RejectedInstance_IsNamedWithItsChange()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.SendAsync("namespaces", new { name = "game", shards = 4 });
        await cluster.RunAsync(services => Host(services, "a").AddEntity<Voucher>());
        await cluster.SettleAsync("game", "a=4");
        await cluster.RunAsync(services => Host(services, "b"));
        await using var tab = await chromium.OpenAsync(cluster);

        await tab.GoAsync("", "Not safe to deploy: the build of b does not fit the stored data of game.*Voucher");
        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "the build of b" }).ClickAsync();

        await tab.SeeAsync("""It serves no shard.*EntityName\("Voucher"\)""");
        await tab.CheckAccessibilityAsync();
        await tab.GoAsync("instances", "b rejected .*Voucher");

        IServiceCollection Host(IServiceCollection services, string id) => services.AddShardStore("game").Configure<ShardHostOptions>(options =>
        {
            options.InstanceId = id;
            options.Servers = [cluster.AddressOf(0)];
            options.Credentials.Token = TestCluster.Admin;
        });
    }
}

public sealed class Voucher : Entity<int>
{
    public void Redeem() => State++;
}
