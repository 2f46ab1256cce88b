using System.Collections.Concurrent;
using Divvy.Client.Etcd;
using Divvy.Client.Hosting;
using Divvy.Client.Hosting.StateTransfer;
using Divvy.Client.Servers;
using Divvy.Core.Identity;
using Divvy.Rpc;
using Divvy.Rpc.Client;
using Divvy.Rpc.InProcess;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.Tests.Hosting.StateTransfer;

/// <summary>State transfers between hosts with <c>TakesRequests = false</c>, through a real server.</summary>
public sealed class HandOverRelayTests : IAsyncLifetime
{
    private const int Limit = ValueMethods.MaxTransferBytes;

    private readonly LocalCluster cluster = new("jobs");
    private readonly CollectedLog log = new(LogLevel.Warning);

    public async Task InitializeAsync()
    {
        await cluster.StartServerAsync();
        await cluster.Server.EnsureNamespaceAsync("jobs", new() { Shards = 2, SessionTtlMs = 120_000, ActivationTimeoutMs = 120_000 });
    }

    public Task DisposeAsync() => cluster.DisposeAsync().AsTask();

    [Theory]
    [InlineData(0)]
    [InlineData(Limit)]
    public async Task Move_ToAnotherWorker_BringsTheStateAndLeavesNoKey(int size)
    {
        var state = Random.Shared.GetItems<byte>([1, 2, 3], size);

        (await MoveAsync(state)).ShouldNotBeNull().State.ToArray().ShouldBe(state);

        (await cluster.Store.GetAsync(EtcdRange.Prefix("/divvy-transfers/"))).Count.ShouldBe(0);
        log.Lines.ShouldNotContain(line => line.Contains("start cold"));
    }

    [Fact]
    public async Task Move_OfTooLargeAState_StartsColdWithAWarning()
    {
        (await MoveAsync(new byte[Limit + 1])).ShouldBeNull();

        log.Lines.ShouldContain(line => line.Contains("did not reach second, which will start cold") && line.Contains("TakesRequests=false"));
    }

    [Fact]
    public async Task Move_NextOwnerFailsToActivate_KeepsTheState()
    {
        var first = await StartAsync("first", new Worker([42]));
        await Eventually.Until(() => first.CountOwned() == 2, "the first owner");
        var second = new Worker(null) { Failures = 1 };

        await StartAsync("second", second);

        await Eventually.Until(() => second.Received.Count > 1, "a second activation");
        second.Received.ShouldAllBe(state => state != null && state.State.Length == 1);
    }

    [Fact]
    public async Task Move_WithoutStateThatIsCalledOff_GivesNoWarning()
    {
        var worker = new Worker(null);
        var first = await StartAsync("first", worker);
        await Eventually.Until(() => first.CountOwned() == 2, "the first owner");

        await StartAsync("second", new Worker(null) { Failures = int.MaxValue });

        await Eventually.Until(() => worker.Received.Count > 2, "the return of a shard");
        log.Lines.ShouldNotContain(line => line.Contains("start cold"));
    }

    [Fact]
    public async Task SendAsync_UnderAnOldRevisionOrToOlderServers_ReturnsTheCause()
    {
        var options = new ShardHostOptions { Namespace = "jobs" };
        await using var older = new ServerChannels([new InProcessChannel(new RpcServices())]);
        await using var mixed = new ServerChannels([new InProcessChannel(new RpcServices()), new HttpChannel(cluster.Address)]);

        (await SendAsync(older)).ShouldNotBeNull().ShouldContain("servers are too old");
        (await SendAsync(mixed)).ShouldNotBeNull().ShouldContain("the move has changed");
        (await new HandOverRelay(options, mixed, TimeProvider.System).TakeAsync(new("0"), new(1))).Failure.ShouldBe("the servers no longer have it");

        ValueTask<string?> SendAsync(ServerChannels servers) => new HandOverRelay(options, servers, TimeProvider.System)
            .SendAsync(new ShardId("0"), new Revision(1), new SessionRef(new("next"), new(1)), new HandOver(new byte[1]));
    }

    private async Task<HandOver?> MoveAsync(byte[] state)
    {
        var first = await StartAsync("first", new Worker(state));
        await Eventually.Until(() => first.CountOwned() == 2, "the first owner");
        var worker = new Worker(null);
        var second = await StartAsync("second", worker);
        await Eventually.Until(() => second.CountOwned() == 1, "a move");
        return worker.Received.ShouldHaveSingleItem();
    }

    private async Task<ShardHost> StartAsync(string id, Worker worker)
    {
        var options = new ShardHostOptions { Namespace = "jobs", InstanceId = id, TakesRequests = false };
        var host = cluster.Own(new ShardHost(options, worker, cluster.Channels, logger: new Logger<ShardHost>(log)));
        await host.StartAsync();
        return host;
    }

    private sealed class Worker(byte[]? own) : IShardHandler
    {
        public ConcurrentQueue<HandOver?> Received { get; } = new();

        /// <summary>How many activations throw.</summary>
        public int Failures { get; init; }

        public ValueTask AddAsync(ShardContext shard, HandOver? state, CancellationToken cancellationToken)
        {
            Received.Enqueue(state);
            return Received.Count <= Failures ? throw new InvalidOperationException("not yet") : default;
        }

        public ValueTask<HandOver?> PrepareDropAsync(ShardContext shard, CancellationToken cancellationToken) =>
            new(own is null ? null : new HandOver(own));
    }
}
