using System.CommandLine;
using System.Net;
using Divvy.Commands.Output;
using Divvy.Lab.Bridging;

namespace Divvy.Lab.Tests.Bridging;

public sealed class BridgeOptionsTests
{
    [Fact]
    public void Read_ALineForEtcdsBridge_MeansTheSame()
    {
        var settings = Read("-rx-delay=1000ms -tx-delay 0 -conn-fault-rate=1 -blackhole=false -reorder :11111 etcd-1:2380");

        settings.Listen.ShouldBe(new IPEndPoint(IPAddress.Loopback, 11111));
        settings.Forward.ShouldBe(new DnsEndPoint("etcd-1", 2380));
        settings.Faults.OfConnections.ShouldBe([ConnectionFault.Delay]);
        (settings.Faults.RxDelay.TotalSeconds, settings.Faults.TxDelay.TotalSeconds, settings.Faults.Reorders).ShouldBe((1, 0, true));
    }

    [Fact]
    public void Read_OneDirection_OverridesBoth()
    {
        var settings = Read("1 http://[::1]:2/ --latency 1s --rx-latency 0 --tx-bandwidth 1kB --rx-partition");

        settings.Tx.ShouldBe(new LinkShape(TimeSpan.FromSeconds(1), new Bandwidth(1000)));
        settings.Rx.ShouldBe(new LinkShape(IsPartitioned: true));
    }

    [Theory]
    [InlineData("-blackhole -conn-fault-rate 1", 0.5)]
    [InlineData("-blackhole -time-close -corrupt-send -conn-fault-rate 0.4", 0.1)]
    public void Faults_ManyConnections_HaveTheOddsOfEtcdsBridge(string flags, double share)
    {
        var (plan, random) = (Read($"{flags} 1 2").Faults, new Random(1));

        Enumerable.Range(0, 10_000).Average(_ => plan.ForConnection(random) == ConnectionFault.Blackhole ? 1 : 0).ShouldBe(share, 0.02);
    }

    [Theory]
    [InlineData("1 2 -blackhole", "--conn-fault-rate")]
    [InlineData("1 2 -conn-fault-rate 50", "from 0 to 1")]
    [InlineData("1 2 -conn-fault-rate NaN", "from 0 to 1")]
    [InlineData("1 localhost:1", "LISTEN itself")]
    [InlineData("1 etcd", "FORWARD 'etcd'")]
    [InlineData("70000 2", "LISTEN '70000'")]
    public void Read_Wrong_SaysWhy(string line, string why) => Should.Throw<CommandException>(() => Read(line)).Message.ShouldContain(why);

    private static BridgeSettings Read(string line)
    {
        var (options, command) = (new BridgeOptions(), new Command("bridge"));
        options.AddTo(command);
        var parsed = command.Parse(line);
        return parsed.Errors is [var error, ..] ? throw new CommandException(ExitCode.Usage, error.Message) : options.Read(parsed);
    }
}
