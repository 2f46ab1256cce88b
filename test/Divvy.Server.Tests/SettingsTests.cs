using Divvy.Client.Calls;
using Divvy.Client.Hosting;
using Divvy.Client.Routing;
using Divvy.Client.Storage;
using Divvy.Core.Assignment;
using Divvy.Gateway;
using Divvy.Node;
using Divvy.Server.Addresses;
using Divvy.Streams.Consuming;
using Divvy.Streams.Hosting;
using Divvy.TestKit;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Divvy.Server.Tests;

/// <summary>The binder, through every section that uses it.</summary>
public sealed class SettingsTests
{
    private readonly CollectedLog log = new();

    [Theory]
    [InlineData("30")]
    [InlineData("30s")]
    [InlineData("00:00:30")]
    [InlineData("0.5m")]
    public void Duration_InAnySection_MeansTheSame(string text)
    {
        string[] keys =
        [
            "DrainTimeout", "ReconnectMax", "Calls:Deadline", "Store:WriteTimeout", "Gateway:Deadline", "Server:Store:TokenTtl",
            "Consumer:Kinesis:Retry:MaxDelay",
        ];
        var services = Everything([.. keys.Select(key => $"{key}={text}")]);
        var node = Host.CreateEmptyApplicationBuilder(new() { Args = [$"Divvy:Node:DeadAfter={text}"] });
        node.AddShardNode("game");

        TimeSpan[] read =
        [
            Get<ShardHostOptions>(services).DrainTimeout, Get<ShardRouterOptions>(services, "game").ReconnectMax,
            Get<ShardCallOptions>(services, "game").Deadline, Get<ShardStoreOptions>(services).WriteTimeout,
            Get<ShardGatewayOptions>(services, "game").Deadline, Get<ShardServerOptions>(services).Store.TokenTtl,
            Consumer(services).Kinesis.Retry.MaxDelay, Get<ShardNodeOptions>(node.Build().Services).DeadAfter,
        ];

        read.ShouldAllBe(duration => duration == TimeSpan.FromSeconds(30));
        log.Entries.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("48:00:00", 48)]
    [InlineData("2.00:00:00", 48)]
    [InlineData("02:00", 2)]
    public void Duration_WithColons_CountsHours(string text, int hours) =>
        Get<ShardServerOptions>(Everything($"Server:Store:RetainedTime={text}")).Store.RetainedTime.ShouldBe(TimeSpan.FromHours(hours));

    [Theory]
    [InlineData("Server:SessionTtl=soon", "Divvy:Server:SessionTtl: 'soon' is not a duration")]
    [InlineData("Server:SessionTtl=99999999999999999999", "Divvy:Server:SessionTtl: ")]
    [InlineData("Server:HasHttp=yes", "Divvy:Server:HasHttp: 'yes' is not true or false")]
    [InlineData("Server:NamespaceConfig:Mode=shared", "Divvy:Server:NamespaceConfig:Mode: 'shared' is not one of Exclusive")]
    [InlineData("Server:AlsoListen:0=here", "Divvy:Server:AlsoListen: 'here' is not an address")]
    [InlineData("Server:Id:0=a", "Divvy:Server:Id: expected one value")]
    [InlineData("Server:Tls=on", "Divvy:Server:Tls: expected an object with CertificatePath")]
    public void Value_Invalid_NamesItsSetting(string setting, string expected) =>
        Should.Throw<OptionsValidationException>(() => Get<ShardServerOptions>(Everything(setting))).Message.ShouldContain(expected);

    [Theory]
    [InlineData("DrainTimout=1", "Divvy:DrainTimout", "Did you mean 'DrainTimeout'?")]
    [InlineData("Gatway:Cache=off", "Divvy:Gatway", "Did you mean 'Gateway'?")]
    [InlineData("Credentials:Tokn=x", "Divvy:Credentials:Tokn", "Did you mean 'Token'?")]
    [InlineData("Consumer:Table:Regoin=x", "Divvy:Consumer:Table:Regoin", "Did you mean 'Region'?")]
    [InlineData("Store:Serializer=protobuf", "Divvy:Store:Serializer", "only be set in code")]
    [InlineData("Namespace=other", "Divvy:Namespace", "pass the namespace")]
    public void Key_WithoutEffect_GetsOneWarning(string setting, string path, string advice)
    {
        var services = Everything(setting);

        _ = (Get<ShardHostOptions>(services), Get<ShardRouterOptions>(services, "game"), Consumer(services));

        var warning = log.Entries.ShouldHaveSingleItem();
        warning.ShouldStartWith($"Warning: {path} is ignored");
        warning.ShouldContain(advice);
    }

    [Fact]
    public void Keys_OfOtherClassesAndPackages_GetNoWarning()
    {
        var services = Collection("Zone=north", "Address=10.0.0.7", "Labels:team=a", "Gateway:Cache=off")
            .AddShardRouter("game").BuildServiceProvider();

        Get<ShardRouterOptions>(services, "game");

        log.Entries.ShouldBe(["Information: Divvy:Gateway is ignored: the application does not call AddShardGateway."]);
    }

    [Fact]
    public void Values_OfEveryKind_AreRead()
    {
        var services = Everything(
            "Server:Listen=7", "Server:AlsoListen:0=8", "Server:Etcd=a:1,b:2", "Server:Tls:KeyPath=key",
            "Server:Store:Join:0=http://a:1", "Server:Store:PeerTls:KeyPath=peer", "Server:NamespaceConfig:Mode=affinity",
            "Server:NamespaceConfig:SplitAt=3", "Consumer:Distributor:Servers:0=http://a:1", "Consumer:Table:Endpoint=http://t:1");

        var (server, consumer) = (Get<ShardServerOptions>(services), Consumer(services));

        (server.Listen.Port, server.AlsoListen.Single().Port, server.Etcd!.Servers.Count).ShouldBe((7, 8, 2));
        (server.Tls!.KeyPath, server.Store.PeerTls!.KeyPath, server.Store.Join!.Count).ShouldBe(("key", "peer", 1));
        (server.NamespaceConfig.Mode, server.NamespaceConfig.SplitAt).ShouldBe((OwnershipMode.Affinity, 3));
        (consumer.Distributor.Servers.Single().Host, consumer.Table.Endpoint!.Host).ShouldBe(("a", "t"));
        log.Entries.ShouldBeEmpty();
    }

    [Fact, Trait("Category", "Slow")]
    public async Task NamespaceSettings_ChangedAfterItsCreation_AreLoggedWithTheRemedy()
    {
        using var directory = new TempDirectory();
        using var loggers = LoggerFactory.Create(logging => logging.AddProvider(log));
        foreach (var shards in new[] { 2, 2, 60, 2 })
        {
            await using var server = await ShardServer.StartAsync(
                new()
                {
                    Listen = ListenAddress.Loopback(FreePort.Probe()),
                    HasHttp = false,
                    Store = { DataDirectory = directory.File("data") },
                    Namespace = "game",
                    NamespaceConfig = new() { Shards = shards, Standbys = shards / 60 },
                },
                loggers,
                default);
        }

        log.Problems.Where(entry => entry.Contains("is ignored")).ShouldBe(
        [
            "Warning: Standbys=1 is ignored: namespace game already exists with 0. Change it with 'divvy ns change game'.",
            "Warning: Shards=2 is ignored: namespace game already exists with 60. The number of shards can only grow.",
        ]);
    }

    [Theory]
    [InlineData(4, 60, 60)]
    [InlineData(null, 60, 4)]
    [InlineData(60, 60, 4)]
    [InlineData(60, 61, 61)]
    [InlineData(4, 20, 4)]
    [InlineData(2, 3, 4)]
    public void ShardsSetting_OnlyWhenRaisedOnPurpose_LetsTheNamespaceGrow(int? recorded, int setting, int expected) =>
        ShardsSetting.Apply(new() { Shards = 4, ShardsSetting = recorded }, setting).TargetShards.ShouldBe(expected);

    private static T Get<T>(IServiceProvider services, string name = "")
        where T : class => services.GetRequiredService<IOptionsMonitor<T>>().Get(name);

    private static StreamConsumerOptions Consumer(IServiceProvider services) =>
        Get<StreamConsumerOptions>(services, typeof(Processor).FullName!);

    private ServiceProvider Everything(params string[] settings) =>
        Collection([.. settings, "Consumer:ApplicationName=billing", "Consumer:Streams:0=orders", "Consumer:Kinesis:Region=us-east-1"])
            .AddScoped<Processor>(_ => null!).AddShardStore("game").AddShardCalls("game").AddShardGateway("game").AddDivvyServer()
            .AddStreamConsumer<Processor>()
            .BuildServiceProvider();

    private IServiceCollection Collection(params string[] settings) => new ServiceCollection()
        .AddLogging(logging => logging.AddProvider(log))
        .AddSingleton<IConfiguration>(new ConfigurationBuilder()
            .AddCommandLine([.. settings.Append("Servers=127.0.0.1:1").Select(setting => $"Divvy:{setting}")]).Build());

    private interface Processor : IRecordProcessor;
}
