using Divvy.Client.Hosting;
using Divvy.Client.Hosting.Session;
using Divvy.Client.Tests.Servers;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Divvy.TestKit;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Divvy.Client.Tests.Hosting;

public sealed class ShardHostHealthCheckTests
{
    [Fact]
    public async Task Check_RegisteredAndServing_IsHealthy()
    {
        await using var fixture = new HostFixture();
        var stream = await fixture.StartAsync(roles: Wire.Role("s1", 5, RoleKind.RoleActive));
        await stream.ReadAckAsync(Acknowledgement.Active);
        var entry = await CheckAsync(fixture);
        (entry.Status, entry.Description).ShouldBe((HealthStatus.Healthy, "a serves 1 shards of orders"));
    }

    [Fact]
    public void ProbeLog_CountsOnlyARecentProbeThatCanFail()
    {
        var time = new ManualTimeProvider();
        var log = new ProbeLog(time);
        log.Omission.ShouldBe(Omissions.NoProbe);
        log.Note(HealthStatus.Degraded);
        log.Omission.ShouldBe(Omissions.LenientProbe);
        log.Note(HealthStatus.Unhealthy);
        log.Omission.ShouldBeNull();

        time.Advance(TimeSpan.FromMinutes(2));

        log.Omission.ShouldBe(Omissions.NoProbe);
    }

    [Theory]
    [InlineData(HealthStatus.Degraded)]
    [InlineData(HealthStatus.Unhealthy)]
    public async Task Check_NotRegistered_IsWhatWasAskedForWithTheReason(HealthStatus failureStatus)
    {
        await using var fixture = new HostFixture();
        fixture.Server.Refusal = new RpcException(RpcStatusCode.NotFound, "there is no namespace 'orders'");
        fixture.Host.Start();
        await Eventually.Until(() => fixture.Host.RegistrationProblem is not null, "a refusal");
        var entry = await CheckAsync(fixture, failureStatus);
        entry.Status.ShouldBe(failureStatus);
        entry.Description!.ShouldContain("there is no namespace 'orders'");
    }

    [Fact]
    public async Task Check_SlowLoadThatMakesProgress_ShowsItUntilTheShardIsServed()
    {
        await using var fixture = new HostFixture();
        var (loaded, token) = (new TaskCompletionSource(), new TaskCompletionSource<(ShardContext, CancellationToken)>());
        fixture.Handler.OnAdd = (shard, _, cancellationToken) =>
        {
            token.SetResult((shard, cancellationToken));
            return loaded.Task;
        };
        var stream = await fixture.StartAsync(roles: Wire.Role("s1", 5, RoleKind.RoleActivating));
        var (shard, cancellation) = await Eventually.Within(token.Task, "the load");

        for (var step = 1; step <= 5; step++)
        {
            shard.ReportProgress($"step {step}");
            fixture.Time.Advance(TimeSpan.FromSeconds(8));
        }

        cancellation.IsCancellationRequested.ShouldBeFalse();
        (await stream.ReadProgressAsync()).Shards.ShouldBe([new ShardProgress { Shard = "s1", Status = "step 1" }]);
        (await CheckAsync(fixture)).Description!.ShouldEndWith("loading shard s1: step 5");
        loaded.SetResult();
        await stream.ReadAckAsync(Acknowledgement.Active);
        (await CheckAsync(fixture)).Description!.ShouldNotContain("loading");
    }

    [Fact]
    public async Task Check_ActivationTimeoutLoweredWhileRunning_AppliesToTheNextLoad()
    {
        await using var fixture = new HostFixture();
        fixture.Handler.OnAdd = (_, _, cancellationToken) => Task.Delay(Timeout.Infinite, cancellationToken);
        var stream = await fixture.StartAsync();
        await stream.SendAsync(new ServerMessage { HeartbeatAck = new() { Session = 100, ActivationTimeoutMs = 2_000 } });
        await stream.SendAsync(Wire.Role("s1", 50, RoleKind.RoleActivating));
        await Eventually.Until(() => fixture.Host.Shards is [{ Running: Core.Hosting.HandlerKind.Add }], "the load");

        fixture.Time.Advance(TimeSpan.FromSeconds(2));

        (await CheckAsync(fixture)).Description!.ShouldContain("has not returned for 2 s");
    }

    [Fact]
    public async Task Check_OwnStoreCannotWrite_SaysWhy()
    {
        await using var fixture = new HostFixture(configure: options => options.Node = new FakeNode(() => null) { StoreProblem = "the disk hangs" });
        await fixture.StartAsync();
        var entry = await CheckAsync(fixture, HealthStatus.Unhealthy);
        (entry.Status, entry.Description).ShouldBe((HealthStatus.Unhealthy, "a cannot write: the disk hangs"));
    }

    [Fact]
    public async Task Check_ServingWhileItsMemberCatchesUp_IsNotReady()
    {
        string? lag = "it is behind";
        await using var fixture = new HostFixture(configure: options => options.Node = new FakeNode(() => lag));
        await (await fixture.StartAsync(roles: Wire.Role("s1", 5, RoleKind.RoleActive))).ReadAckAsync(Acknowledgement.Active);

        var entry = await CheckAsync(fixture, HealthStatus.Unhealthy);
        lag = null;

        (entry.Status, entry.Description).ShouldBe((HealthStatus.Unhealthy, "a is not ready: it is behind"));
        (await CheckAsync(fixture)).Status.ShouldBe(HealthStatus.Healthy);
    }

    [Fact]
    public async Task Check_ShardThatCannotBeLoaded_IsDegradedWithTheReason()
    {
        await using var fixture = new HostFixture();
        fixture.Handler.OnAdd = (_, _, _) => throw new InvalidOperationException("disk full");
        var stream = await fixture.StartAsync(roles: Wire.Role("s1", 5, RoleKind.RoleActive));
        await stream.ReadAckAsync(Acknowledgement.Failed);
        var entry = await CheckAsync(fixture, HealthStatus.Unhealthy);
        entry.Status.ShouldBe(HealthStatus.Unhealthy, "it serves nothing");
        entry.Description!.ShouldContain("disk full");

        fixture.Handler.OnAdd = (_, _, _) => Task.CompletedTask;
        await stream.SendAsync(Wire.Role("s2", 6, RoleKind.RoleActive));
        await stream.ReadAckAsync(Acknowledgement.Active);
        entry = await CheckAsync(fixture, HealthStatus.Unhealthy);
        entry.Status.ShouldBe(HealthStatus.Degraded, "it serves another shard");
        entry.Description!.ShouldContain("disk full");
    }

    /// <summary>A deployment that goes on as soon as an instance is registered replaces all of them by a version that
    /// cannot work.</summary>
    [Fact]
    public async Task Check_NewInstance_IsReadyWithItsFirstShardOrWhenThereIsNoneForIt()
    {
        await using var fixture = new HostFixture();
        await fixture.StartAsync();
        (await CheckAsync(fixture)).Description!.ShouldContain("waiting for the first one");
        fixture.Time.Advance(TimeSpan.FromSeconds(5));
        (await CheckAsync(fixture)).Status.ShouldBe(HealthStatus.Healthy);
    }

    /// <summary>With fewer shards than instances nobody may ever try it again.</summary>
    [Fact]
    public async Task Check_FailedOnceAndNoShardForItSince_IsReadyInTheEnd()
    {
        await using var fixture = new HostFixture();
        fixture.Handler.OnAdd = (_, _, _) => throw new InvalidOperationException("disk full");
        var stream = await fixture.StartAsync(100, 600_000, Wire.Role("s1", 5, RoleKind.RoleActive));
        await stream.ReadAckAsync(Acknowledgement.Failed);
        await stream.SendAsync(Wire.Role("s1", 6, RoleKind.RoleNone));
        await stream.ReadAckAsync(Acknowledgement.Dropped);
        fixture.Time.Advance(TimeSpan.FromSeconds(60));
        (await CheckAsync(fixture)).Description!.ShouldContain("disk full");
        fixture.Time.Advance(TimeSpan.FromSeconds(31));
        (await CheckAsync(fixture)).Status.ShouldBe(HealthStatus.Healthy);
    }

    [Fact]
    public async Task Check_Draining_SaysSo()
    {
        await using var fixture = new HostFixture();
        var stream = await fixture.StartAsync(roles: Wire.Role("s1", 5, RoleKind.RoleActive));
        await stream.ReadAckAsync(Acknowledgement.Active);
        _ = fixture.Host.DrainAsync();
        (await CheckAsync(fixture)).Description!.ShouldContain("moving its shards");
    }

    private static async Task<HealthReportEntry> CheckAsync(
        HostFixture fixture, HealthStatus failureStatus = HealthStatus.Degraded)
    {
        var services = new ServiceCollection().AddLogging().AddSingleton(fixture.Host);
        services.AddHealthChecks().AddShardHost(failureStatus: failureStatus);
        await using var provider = services.BuildServiceProvider();
        var report = await provider.GetRequiredService<HealthCheckService>()
            .CheckHealthAsync(check => check.Tags.Contains("ready"));
        return report.Entries.Single().Value;
    }

    private sealed class FakeNode(Func<string?> lag) : IHostNode
    {
        public string? StoreProblem { get; init; }

        public string? MemberLag => lag();

        public IReadOnlyList<string> Omissions => [];

        public IBlockingRenewer? CreateRenewer() => null;
    }
}
