using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>An instance can outlive a restore of the servers' store, with a message in flight whose turn that has undone (D7).</summary>
[Trait("Category", "Slow")]
public sealed class RestoredStoreTests
{
    private const string Space = "coins";

    [Fact]
    public async Task Message_OfAShardFromBeforeTheRestore_IsRejected()
    {
        await using var cluster = await LocalCluster.StartAsync(Space, shards: 1);
        var before = await HostAsync(cluster);
        var formerEra = EraOf(before);
        await cluster.EndInstanceAsync(before, isKilled: false);

        await cluster.Store.PutAsync("/shard-distributor/event-floor", "1800000000000000"u8.ToArray());
        var after = await HostAsync(cluster);

        (await DeliverAsync(after, formerEra)).HasEraEnded.ShouldBeTrue();
        (await ClientOf(after).Get<CoinBox>("to").CountAsync()).ShouldBe(0);
        (await DeliverAsync(after, EraOf(after))).Delivered.ShouldBe(1);
    }

    private static async Task<WebApplication> HostAsync(LocalCluster cluster)
    {
        var builder = TestApplication.CreateBuilder();
        builder.Services.AddShardStore(Space).AddEntity<CoinBox>().Configure<ShardHostOptions>(Space, host => host.Servers = [cluster.Address]);
        var instance = await cluster.RunAsync(builder);
        await ClientOf(instance).Get<CoinBox>("to").CountAsync();
        return instance;
    }

    private static EntityClient ClientOf(WebApplication instance) => instance.Services.GetRequiredService<EntityClient>();

    private static long EraOf(WebApplication instance) => instance.Services.GetRequiredKeyedService<OpenShards>(Space).All.Single().Era;

    private static ValueTask<EntityReply> DeliverAsync(WebApplication instance, long era)
    {
        var delivery = new Delivery
        {
            Sender = new() { Type = nameof(CoinBox), Key = "from" },
            Messages = { new Message { Invocation = new() { Method = nameof(CoinBox.Credit) }, Position = "1" } },
            SentMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(),
        };
        return ClientOf(instance).Transport.SendAsync("to", new() { Type = nameof(CoinBox), Delivery = delivery, Era = era }, default);
    }
}

public sealed class CoinBox : Entity<int>
{
    public void Credit() => State++;

    [ReadOnly]
    public int Count() => State;
}
