using System.Net;
using System.Net.Sockets;
using Divvy.Lab.Bridging;

namespace Divvy.Lab.Tests.Bridging;

[Collection(nameof(AloneCollection))]
public sealed class BridgeTests
{
    private static readonly TimeSpan second = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData("None", "whole", "whole")]
    [InlineData("Blackhole", "lost", "lost")]
    [InlineData("WriteRemoteOnly", "whole", "lost")]
    [InlineData("ReadRemoteOnly", "lost", "whole")]
    [InlineData("CorruptSend", "damaged", "whole")]
    [InlineData("CorruptReceive", "whole", "damaged")]
    public async Task Fault_AMegabyteEachWayAndAHalfClose_HitsItsDirection(string fault, string tx, string rx)
    {
        await using var rig = BridgeRig.With(Enum.Parse<ConnectionFault>(fault));
        var (client, server) = await rig.ConnectAsync();
        var sent = Noise(1 << 20);

        Verdict(await BridgeRig.CarryAsync(client, server, sent)).ShouldBe(tx);
        Verdict(await BridgeRig.CarryAsync(server, client, sent)).ShouldBe(rx);

        string Verdict(byte[] got) => (got.Length, got.Zip(sent).Count(pair => pair.First != pair.Second)) switch
        {
            (0, _) => "lost",
            (1 << 20, 0) => "whole",
            (1 << 20, > 32 and < 128) => "damaged",
            var other => $"{other}",
        };
    }

    [Fact]
    public async Task RandomBlackhole_BothWaysDead_Closes()
    {
        await using var rig = BridgeRig.With(ConnectionFault.RandomBlackhole);
        var (client, server) = await rig.ConnectAsync();
        var sent = Noise(1 << 20);

        (await BridgeRig.CarryAsync(client, server, sent)).Length.ShouldBeLessThan(sent.Length);
        _ = server.SendAsync(sent);
        (await BridgeRig.RestAsync(client)).Length.ShouldBeLessThan(sent.Length);
    }

    [Fact]
    public async Task ImmediateClose_NothingSent_EndsBothSides()
    {
        await using var rig = BridgeRig.With(ConnectionFault.ImmediateClose);
        var (client, server) = await rig.ConnectAsync();

        (await Task.WhenAll(BridgeRig.RestAsync(client), BridgeRig.RestAsync(server))).ShouldAllBe(rest => rest.Length == 0);
    }

    [Fact]
    public async Task TimeClose_FiveSecondsLater_HasClosed()
    {
        await using var rig = BridgeRig.With(ConnectionFault.TimeClose);
        var (client, server) = await rig.ConnectAsync();
        rig.Send(client, "a");
        (await BridgeRig.ReadAsync(server, 1)).ShouldBe("a");

        rig.Time.Advance(5 * second);

        (await BridgeRig.RestAsync(client)).ShouldBeEmpty();
    }

    [Fact]
    public async Task RxDelay_TwoReads_PausesAfterEach()
    {
        await using var rig = BridgeRig.With(ConnectionFault.Delay, second);
        var (client, server) = await rig.ConnectAsync();
        server.Send(new byte[4097]);

        foreach (var count in new[] { 4096, 1 })
        {
            await rig.Time.WaitForTimerAsync(second);
            client.Available.ShouldBe(0);
            rig.Time.Advance(second);
            await BridgeRig.ReadAsync(client, count);
        }
    }

    [Fact]
    public async Task Latency_TwoWrites_TravelTogetherAndOnlyOneWay()
    {
        await using var rig = BridgeRig.With(new LinkShape(second));
        var (client, server) = await rig.ConnectAsync();
        rig.Send(client, "a");
        rig.Send(client, "b");
        await rig.Time.WaitForTimerAsync(second);
        server.Send("x"u8);
        (await BridgeRig.ReadAsync(client, 1)).ShouldBe("x");
        server.Available.ShouldBe(0);

        rig.Time.Advance(second);

        (await BridgeRig.ReadAsync(server, 2)).ShouldBe("ab");
    }

    [Fact]
    public async Task Bandwidth_ThenLifted_PassesASliceAndThenTheRest()
    {
        await using var rig = BridgeRig.With(new LinkShape(Bandwidth: new(1)));
        var (client, server) = await rig.ConnectAsync();
        client.Send("abc"u8);
        await rig.Time.PassAsync(second);
        (await BridgeRig.ReadAsync(server, 1)).ShouldBe("a");
        await rig.Time.WaitForTimerAsync(second);
        server.Available.ShouldBe(0);

        rig.Bridge.Tx.Change(_ => new());

        (await BridgeRig.ReadAsync(server, 2)).ShouldBe("bc");
    }

    [Fact]
    public async Task Partition_MoreThanAWindowThenHealed_DeliversAllInOrder()
    {
        await using var rig = BridgeRig.With(new LinkShape(IsPartitioned: true));
        var (client, server) = await rig.ConnectAsync();
        var sent = Noise(3 * Lane.WindowBytes);
        var sending = client.SendAsync(sent);
        SpinWait.SpinUntil(() => rig.Bridge.Tx.Bytes > Lane.WindowBytes * 0.9, BridgeRig.Patience).ShouldBeTrue();
        server.Available.ShouldBe(0);

        rig.Bridge.Tx.Change(_ => new());

        var arriving = BridgeRig.RestAsync(server);
        await sending.WaitAsync(BridgeRig.Patience);
        client.Shutdown(SocketShutdown.Send);
        (await arriving).AsSpan().SequenceEqual(sent).ShouldBeTrue();
        server.Shutdown(SocketShutdown.Send);
        SpinWait.SpinUntil(() => rig.Bridge.Connections == 0, BridgeRig.Patience).ShouldBeTrue("a thread is left");
    }

    [Fact]
    public async Task Reorder_OneConnection_WaitsForItsRoundAndKeepsItsOrder()
    {
        await using var rig = new BridgeRig(settings => settings with { Faults = new() { Reorders = true } });
        var (client, server) = await rig.ConnectAsync();
        var words = Enumerable.Range(0, 10).Select(number => $"{number,50}").ToList();
        words.ForEach(word => rig.Send(client, word));
        await rig.Time.WaitForTimerAsync(left => left >= second / 10, "the round");

        rig.Time.Advance(second * 0.11);

        (await BridgeRig.ReadAsync(server, 500)).ShouldBe(string.Concat(words));
    }

    [Fact]
    public async Task DelayAccept_ThreeSecondsLater_Accepts()
    {
        await using var rig = new BridgeRig(settings => settings with { Faults = Always(AcceptFault.Delay) });
        var connecting = rig.ConnectAsync();
        rig.Time.ArmedTimers.ShouldBe(1);
        rig.Bridge.Connections.ShouldBe(0);

        rig.Time.Advance(3 * second);

        await connecting;
    }

    [Fact]
    public async Task ResetListen_AfterAConnection_KeepsItAndThePort()
    {
        var port = new IPEndPoint(IPAddress.Loopback, TestKit.FreePort.Probe());
        await using var rig = new BridgeRig(settings => settings with { Listen = port, Faults = Always(AcceptFault.ResetListen) });
        (await rig.LoggedAsync()).ShouldContain("opened again");
        var (client, server) = await rig.ConnectAsync();
        (await rig.LoggedAsync()).ShouldContain("opened again");

        await rig.ConnectAsync();
        (await BridgeRig.CarryAsync(client, server, [7])).ShouldBe([7]);
    }

    [Fact]
    public async Task Server_Refuses_ClosesTheClientAndSaysWhy()
    {
        using var deaf = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        deaf.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        await using var rig = new BridgeRig(settings => settings with { Forward = new("127.0.0.1", ((IPEndPoint)deaf.LocalEndPoint!).Port) });

        (await BridgeRig.RestAsync(await rig.DialAsync())).ShouldBeEmpty();
        (await rig.LoggedAsync()).ShouldStartWith("cannot reach 127.0.0.1:");
    }

    [Fact]
    public async Task Connections_BeyondTheLimit_AreClosedUntilOthersAreCut()
    {
        await using var rig = new BridgeRig(settings => settings with { MostConnections = 1 });
        var (first, _) = await rig.ConnectAsync();
        (await BridgeRig.RestAsync(await rig.DialAsync())).ShouldBeEmpty();

        await rig.Bridge.CutAsync().WaitAsync(BridgeRig.Patience);

        (await BridgeRig.RestAsync(first)).ShouldBeEmpty();
        await rig.ConnectAsync();
    }

    private static FaultPlan Always(AcceptFault fault) => new() { OfAccepts = [.. Enumerable.Repeat(fault, 1000)] };

    private static byte[] Noise(int count)
    {
        var bytes = new byte[count];
        new Random(1).NextBytes(bytes);
        return bytes;
    }
}
