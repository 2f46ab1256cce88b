using Divvy.Client.Hosting;
using Divvy.Client.Hosting.Session;
using Divvy.Client.Servers;
using Divvy.Core.Identity;
using Divvy.Rpc.Threading;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;

namespace Divvy.Client.Tests.Hosting.Session;

public sealed class SpareRenewalTests
{
    private const long TtlMs = 3_000;

    [Theory]
    [InlineData(9_000, 10_000, 2_500)]
    [InlineData(1_000, 10_000, 500)]
    [InlineData(150, 300, 100)]
    public void TimeoutFor_AnyTtl_LeavesTimeForAnotherServer(long leftMs, long ttlMs, int expectedMs) =>
        SpareRenewal.TimeoutFor(leftMs, ttlMs).TotalMilliseconds.ShouldBe(expectedMs);

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Run_NoHeartbeatIsAnswered_KeepsTheSessionForAWhile()
    {
        var renewals = 0;
        var builder = WebApplication.CreateSlimBuilder();
        await using var server = builder.Build();
        server.Urls.Add("http://127.0.0.1:0");
        server.MapPost("/api/v1/sessions/1a/renewals", async context =>
        {
            Interlocked.Increment(ref renewals);
            // An extension, which an instance with a database must not believe.
            await context.Response.WriteAsync("""{"ttlMs":3600000}""");
        });
        await server.StartAsync();
        // The first server is gone.
        await using var channels = ServerChannels.Connect([new Uri($"http://127.0.0.1:{FreePort.Probe()}"), new Uri(server.Urls.First())]);
        var clock = new MonotonicClock(BootTimeProvider.Instance);
        using var shell = Registered(clock, TtlMs);
        shell.IgnoresExtensions = true;
        var granted = shell.BeatAtMs = clock.NowMs;
        using var stop = new CancellationTokenSource();
        new SpareRenewal(shell, HttpRenewer.For(channels)!, NullLogger.Instance, stop.Token).Start();

        await Eventually.Until(() => clock.NowMs > granted + (2 * TtlMs), "twice its time");
        shell.Read(machine => machine.DeadlineMs).ShouldBeGreaterThan(clock.NowMs);

        // A process whose other threads hang for ever does not keep its shards.
        await Eventually.Until(() => shell.Read(machine => machine.DeadlineMs) < clock.NowMs, "its end");
        (clock.NowMs - granted).ShouldBeGreaterThan(SpareRenewal.LongestTtls * TtlMs);
        renewals.ShouldBeInRange(3, 40);
        await stop.CancelAsync();
    }

    /// <summary>The host's clock stands still, so no renewal becomes due by itself.</summary>
    [Fact]
    public async Task Run_MachineIsOversubscribed_RenewsUntilTheSessionIsExtended()
    {
        var clock = new MonotonicClock(new ManualTimeProvider());
        using var shell = Registered(clock, TtlMs);
        shell.BeatAtMs = clock.NowMs;
        var looks = 0;
        using var renewer = new ExtendingRenewer();
        using var stop = new CancellationTokenSource();

        new SpareRenewal(shell, renewer, NullLogger.Instance, stop.Token)
        {
            ExpectedPause = () => Interlocked.Increment(ref looks) > 1 ? PauseEstimate.Longest : TimeSpan.Zero,
        }.Start();

        await Eventually.Until(() => Volatile.Read(ref looks) > ExtendingRenewer.ExtendsFrom + 1, "further looks");
        await stop.CancelAsync();
        renewer.Renewals.ShouldBe(ExtendingRenewer.ExtendsFrom);
        shell.Read(machine => machine.TtlMs).ShouldBe((long)PauseEstimate.ExtendedTtl.TotalMilliseconds);
    }

    private static HostShell Registered(MonotonicClock clock, long ttlMs)
    {
        var options = new ShardHostOptions { Namespace = "orders", InstanceId = "a" };
        var shell = new HostShell(options, clock, NullLogger<ShardHost>.Instance)
        {
            RunHandler = (_, _, _) => Task.FromResult(default(Core.Hosting.HandlerResult)),
            Forget = _ => { },
            RegisteredTtlMs = ttlMs,
        };
        shell.Drive((machine, now) =>
        {
            machine.BeginSession(now);
            machine.RegistrationSent(now);
            machine.SessionGranted(new SessionId(0x1a), ttlMs, now).ShouldBeTrue();
        });
        return shell;
    }

    private sealed class ExtendingRenewer : IBlockingRenewer
    {
        public const int ExtendsFrom = 3;

        public int Renewals { get; private set; }

        public bool HasAlternatives => false;

        public TimeSpan? Renew(SessionId session, TimeSpan timeout, CancellationToken cancellationToken) =>
            ++Renewals < ExtendsFrom ? TimeSpan.FromMilliseconds(TtlMs) : PauseEstimate.ExtendedTtl;

        public void Dispose()
        {
        }
    }
}
