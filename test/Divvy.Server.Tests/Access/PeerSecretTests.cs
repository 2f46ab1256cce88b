using Divvy.Server.Addresses;
using Divvy.Store.Peers;
using Divvy.Store.Replication;
using Divvy.TestKit;

namespace Divvy.Server.Tests.Access;

/// <summary>The shared secret on the Raft port of separate servers.</summary>
public sealed class PeerSecretTests
{
    private const string Secret = "0123456789abcdef0123456789abcdef";

    /// <summary>Each case is a moment of the rolling restarts that add a secret. Two members start only together.</summary>
    [Theory, Trait("Category", "Slow")]
    [InlineData(null, "none\n" + Secret, true)]
    [InlineData("none\n" + Secret, Secret + "\nnone", true)]
    [InlineData(Secret + "\nnone", Secret, false)]
    public async Task Servers_OneStepApart_FormACluster(string? behind, string ahead, bool isOpen)
    {
        using var directory = new TempDirectory();
        var url = $"http://127.0.0.1:{FreePort.Probe()}";
        PeerList.TryParse($"a=http://127.0.0.1:{FreePort.Probe()},b={url}", out var peers, out _).ShouldBeTrue();

        var servers = await Task.WhenAll(StartAsync("a", behind), StartAsync("b", ahead)).WaitAsync(Eventually.Patience);

        await using var first = servers[0];
        await using var second = servers[1];
        var failure = await Record.ExceptionAsync(() => ClusterInformation.AskAsync(new(url), null, default));
        (failure?.GetType()).ShouldBe(isOpen ? null : typeof(PeerUnavailableException));

        Task<ShardServer> StartAsync(string name, string? secrets)
        {
            var file = directory.File($"{name}.secret");
            File.WriteAllText(file, secrets);
            var options = new ShardServerOptions
            {
                Id = name,
                Listen = ListenAddress.Loopback(FreePort.Probe()),
                HasHttp = false,
                Store = { Name = name, DataDirectory = directory.File(name), Peers = peers, PeerSecretFile = secrets is null ? null : file },
            };
            return ShardServer.StartAsync(options, new CollectedLog(), default);
        }
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Describe_RaftPortBeyondLoopback_WarnsWithoutASecret(bool hasSecret)
    {
        var log = new CollectedLog();
        PeerList.TryParse("a=http://192.0.2.1:2380", out var peers, out _).ShouldBeTrue();
        var options = new ShardServerOptions { Store = { Name = "a", Peers = peers } };
        using var control = ServerAccess.Load(options.Access, log);

        new ServerAccess(control, options, store: null).Describe(log, hasSecret);

        log.Lines.Any(line => line.Contains("Raft's port at 192.0.2.1:2380")).ShouldBe(!hasSecret);
    }
}
