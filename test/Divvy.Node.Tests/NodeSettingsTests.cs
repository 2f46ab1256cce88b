using Divvy.Node.Network;
using Divvy.Server;
using Divvy.TestKit;
using Microsoft.Extensions.Configuration;

namespace Divvy.Node.Tests;

public sealed class NodeSettingsTests
{
    [Theory]
    [InlineData("Peers=a,b", "Address is missing")]
    [InlineData("Address=0.0.0.0:1", "not a reachable address")]
    [InlineData("Address=a Peers=consul:x", "kubernetes:SELECTOR")]
    [InlineData("Address=a Peers=dns:game", "BootstrapExpect is missing")]
    [InlineData("Address=a Peers=a,b BootstrapExpect=3", "lists fewer nodes")]
    [InlineData("Peer=a", "'Peer'. Did you mean 'Peers'?")]
    [InlineData("SessionTtl=4x", "Divvy:Node:SessionTtl: '4x' is not a duration")]
    [InlineData("ElectionTimeout=3s", "ElectionTimeout is 00:00:03")]
    [InlineData("Shards=many", "Shards")]
    [InlineData("Name=a/b Shards=0", "':'. Shards is 0")]
    [InlineData("MaxMembers=4", "MaxMembers is 4; it must be 5 to 15")]
    [InlineData("Address=a Memberless=true", "Peers is missing: a memberless node")]
    [InlineData("Admin=here", "Admin 'here'")]
    public void Settings_Wrong_NameTheCause(string settings, string expected) =>
        Should.Throw<ShardServerException>(() => Read(settings, null)).Message.ShouldContain(expected);

    [Theory]
    [InlineData("", "", null)]
    [InlineData("east", "", "east")]
    [InlineData("east", " west ", "west")]
    public void Zone_OfTheNode_OverridesThatOfTheInstance(string instance, string node, string? expected)
    {
        var options = new ShardNodeOptions();
        NodeSection.Bind(options, new ConfigurationBuilder().AddCommandLine([$"Divvy:Zone={instance}", $"Divvy:Node:Zone={node}"]).Build());

        new NodeSettings("game", options, null).ToConfig(7400).Zone.ShouldBe(expected);
    }

    [Fact]
    public void Zone_TooLongForAGreeting_IsRejected() =>
        Should.Throw<ShardServerException>(() => Read($"Zone={new string('z', 257)}", null)).Message.ShouldContain("Zone exceeds");

    [Fact]
    public async Task Settings_InAPod_TakeItsAddress()
    {
        var config = Read("Peers:0=a Peers:1=b:1 DeadAfter=1m30s ElectionTimeout=00:00:01 Name=", "10.0.0.7").ToConfig(7400);

        (config.Address, config.Name, config.DeadAfter.TotalSeconds).ShouldBe(("10.0.0.7:7400", "10.0.0.7-7400", 90));
        (await config.Discovery!.FindAsync(default)).ShouldBe(["a:7400", "b:1"]);
    }

    [Fact]
    public void Node_WithDefaultSettings_IsAloneOnlyWithoutASiblingsDirectory()
    {
        using var root = new TempDirectory();
        var (settings, slot) = (Read("Peers=", null), LocalSlot.Take(root.Path, 7400));
        using var disk = slot.Disk;
        settings.ToConfig(7400, slot).IsAlone.ShouldBeTrue();

        Directory.CreateDirectory(Path.Combine(root.Path, "7401"));

        (settings.ToConfig(7400, slot).IsAlone, Read("Address=a", null).ToConfig(7400).IsAlone).ShouldBe((false, false));
    }

    [Fact]
    public async Task Settings_None_JoinWhoHasTheFirstPortOfLoopback()
    {
        var config = Read("Peers=", "10.0.0.7").ToConfig(7402);

        (config.Address, config.Name, config.DataDirectory).ShouldBe(("127.0.0.1:7402", "node-7402", "divvy-data/game/7402"));
        (await config.Discovery!.FindAsync(default)).ShouldBe(["127.0.0.1:7400"]);
    }

    [Theory]
    [InlineData("0.0.0.0:2379", "game-0:7400", "http://game-0:2379")]
    [InlineData("[::]:2379", "[fd00::7]:7400", "http://[fd00::7]:2379")]
    [InlineData("2379", "10.0.0.7:7400", "http://127.0.0.1:2379")]
    public void Admin_OnAllInterfaces_IsAdvertisedAtTheNodesHost(string admin, string address, string expected) =>
        RealWorld.UrlOf(Read($"Admin={admin}", null).Admin!.Value, address, hasTls: false).ShouldBe(expected);

    [Theory]
    [InlineData("Address=node1", true)]
    [InlineData("Address=node1 Listen=7400", false)]
    [InlineData("Address=LocalHost", false)]
    [InlineData("Address=[::1]", false)]
    public async Task Port_OnLoopback_IsReportedIfThatWasNotAskedFor(string settings, bool warns)
    {
        await using var port = NodePort.Take("127.0.0.1", 0, 1);
        var log = new CollectedLog();
        Read(settings, null).WarnIfUnreachable(port, log);

        log.Lines.Any(line => line.Contains("node1 resolves to the loopback address 127.0.0.1")).ShouldBe(warns);
        log.Lines.Count.ShouldBe(warns ? 1 : 0);
    }

    private static NodeSettings Read(string settings, string? pod)
    {
        var options = new ShardNodeOptions();
        string[] arguments = [.. settings.Split(' ').Select(setting => $"Divvy:Node:{setting}")];
        NodeSection.Bind(options, new ConfigurationBuilder().AddCommandLine(arguments).Build());
        return new NodeSettings("game", options, pod);
    }
}
