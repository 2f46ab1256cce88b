using Divvy.Client.Hosting;
using Divvy.Client.Servers;
using Divvy.Core.Hosting;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Options;

namespace Divvy.Client.Tests.EndToEnd;

/// <summary>Applications wired by the container, against a server on a port.</summary>
public sealed class ApplicationTests : IAsyncLifetime
{
    private const int Shards = 12;

    private LocalCluster? server;

    private Uri Address => server!.Address;

    public async Task InitializeAsync()
    {
        server = await LocalCluster.StartAsync("counters", Shards);
    }

    public async Task DisposeAsync() => await server!.DisposeAsync();

    [Fact]
    public async Task Stop_OfAnApplication_MovesItsShardsBeforeItsServerStops()
    {
        await using var staying = await StartAsync("staying");
        var leaving = await StartAsync("leaving");
        await Eventually.Until(() => Owned(staying) == Shards / 2 && Owned(leaving) == Shards / 2, "an even start");
        var load = new CounterLoad(CounterApplication.Client(staying));
        await Eventually.Until(() => load.Answered > 50, "the first answers");

        await leaving.StopAsync();
        Owned(staying).ShouldBe(Shards);
        var before = load.Answered;
        await Eventually.Until(() => load.Answered > before + 50, "more answers");
        (await load.StopAsync()).ShouldBeEmpty();
        await leaving.DisposeAsync();
    }

    [Fact]
    public async Task Start_IdTaken_TellsWhoHasIt()
    {
        await using var first = await StartAsync("twin");
        await Eventually.Until(() => first.GetHost().HasSession, "a session");
        await using var channels = ServerChannels.Connect([Address]);
        var options = new ShardHostOptions
        {
            Namespace = "counters",
            InstanceId = "twin",
            Servers = [Address],
            Address = new Uri("http://127.0.0.1:1"),
            RegisterTimeout = TimeSpan.FromSeconds(1),
        };
        await using var second = new ShardHost(options, new CounterHandler(), channels);

        var failure = await Should.ThrowAsync<ShardHostException>(second.StartAsync());
        failure.InstanceIdTaken.ShouldBeTrue();
        failure.Message.ShouldContain(first.Urls.Single());
    }

    [Fact]
    public async Task Start_WrongOptions_NamesEveryErrorAtOnce()
    {
        var failure = await Should.ThrowAsync<OptionsValidationException>(
            CounterApplication.StartAsync("a", options => options.Capacity = -1));
        failure.Message.ShouldContain("Capacity");
        failure.Message.ShouldContain("Servers");
    }

    private Task<WebApplication> StartAsync(string id) =>
        CounterApplication.StartAsync(id, options => options.Servers = [Address]);

    private static int Owned(WebApplication app) => app.GetHost().Shards
        .Count(shard => shard.Role == ShardRole.Active && shard.Held == HeldState.Added);
}
