using Divvy.Node.Clustering;
using Divvy.Node.Discovery;

namespace Divvy.Node.Tests.Clustering;

public sealed class ReadingTests
{
    [Theory]
    [InlineData(" Game-0.game ", "game-0.game:7400"), InlineData("http://10.0.0.1:80/", "10.0.0.1:80")]
    [InlineData("7401", "127.0.0.1:7401"), InlineData(":7401", "127.0.0.1:7401"), InlineData("app_1:9", "app_1:9")]
    [InlineData("fd00::1", "[fd00::1]:7400"), InlineData("[::1]:9", "[::1]:9")]
    [InlineData("", null), InlineData("a:", null), InlineData("a:0", null), InlineData("a:65536", null)]
    [InlineData("0.0.0.0:1", null), InlineData("https://a:1", null), InlineData("a:1/b", null), InlineData("u@a:1", null)]
    public void Address_AsTyped_HasOneForm(string text, string? expected) => NodeAddress.Read(text, 7400).ShouldBe(expected);

    [Fact]
    public void AddressAndPeers_AnyText_AreReadOrRefused()
    {
        string[] parts = ["a", "B", "0", "1", "80", ":", "::", "[", "]", ".", "/", "-", "_", "%", "é", " ", ",", "http://", "dns:", "file:"];
        var dice = new Random(1);
        for (var round = 0; round < 30_000; round++)
        {
            var text = string.Concat(dice.GetItems(parts, dice.Next(7)));

            if (NodeAddress.Read(text, 7400) is { } address)
                NodeAddress.IsOne(address).ShouldBeTrue($"'{text}' gave '{address}'");
            Record.Exception(() => PeerSetting.Read(text, 7400))?.ShouldBeOfType<FormatException>(text);
        }
    }

    [Fact]
    public void Answer_WholeOrDamaged_IsReadOrRefused()
    {
        var card = BootstrapTests.Card(1, 5) with { Record = new("game", ulong.MaxValue) { Pledge = new(2, 3), Round = 4 } };
        var bytes = NodeJson.Write(new NodeAnswer(card, [new ClusterMember(1, "n1", "n1:1", true)], true));
        NodeJson.ReadAnswer(bytes)!.Card.ShouldBe(card);
        NodeJson.ReadAnswer(NodeJson.Write(new NodeAnswer(card, [null!], true))).ShouldBeNull();
        var dice = new Random(1);
        for (var round = 0; round < 5_000; round++)
        {
            var at = dice.Next(bytes.Length);
            byte[] put = dice.Next(2) == 0 ? [(byte)dice.Next(256)] : [.. "null"u8];

            var read = NodeJson.ReadAnswer([.. bytes[..at], .. put, .. bytes.Skip(at + dice.Next(12))]);

            (read is null || NodeAddress.IsOne(read.Card.Address)).ShouldBeTrue();
        }
    }
}
