using Divvy.Commands.Output;
using Divvy.Entities;
using Divvy.TestKit;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Cli.Tests.Values;

[Trait("Category", "Slow")]
public sealed class ProjectionCommandTests
{
    [Fact]
    public async Task Target_OfAnotherCluster_IsReported_UntilAnOperatorAdoptsIt()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 2");
        var target = new ForeignTarget();
        cluster.ConfigureServices = services => services.AddProjection<Door>("doors").To(_ => target);
        await cluster.AddInstanceAsync("a");

        await Eventually.HoldsAsync(async () => (await cluster.RunAsync("entities projections")).ShouldMatch("doors +rejected"));
        await Eventually.HoldsAsync(async () => (await cluster.RunAsync("entities status")).ShouldContain("entities of another cluster"));
        (await cluster.RunAsync("entities adopt doors", ExitCode.Usage)).ShouldContain("deletes every row");
        await cluster.RunAsync("entities adopt doors --yes --token operate", ExitCode.Denied);
        target.Last.ShouldBeNull();
        await cluster.RunAsync("entities adopt doors --yes");

        await Eventually.HoldsAsync(async () => (await cluster.RunAsync("entities projections")).ShouldMatch("doors +filled"));
        target.Last.ShouldNotBeNull().IsDeleted.ShouldBeTrue();
        target.Last.Value.Version.ShouldBeGreaterThan(ForeignTarget.FutureVersion);
        await cluster.RunAsync("entities adopt doors --yes", ExitCode.NotFound);
    }

    [Fact]
    public async Task Target_ThatFails_IsReportedWithoutItsMessage_UntilItRecovers()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 2");
        var target = new FailingTarget();
        cluster.ConfigureServices = services => services.AddProjection<Door>("doors").To(_ => target);
        var instance = await cluster.AddInstanceAsync("a");
        await instance.Services.GetRequiredService<EntityClient>().Get<Door>("front").OpenAsync(true);

        await Eventually.HoldsAsync(async () => (await cluster.RunAsync("entities status")).ShouldMatch("doors +1 .*FormatException"));
        (await cluster.RunAsync("entities status")).ShouldNotContain("Rose Street");
        target.IsUp = true;

        await Eventually.HoldsAsync(async () => (await cluster.RunAsync("entities status")).ShouldNotContain("FormatException"));
    }

    private sealed class FailingTarget : IProjection<Door.Hall>
    {
        public bool IsUp { get; set; }

        public Task ApplyAsync(IReadOnlyList<EntityChange<Door.Hall>> changes, CancellationToken cancellationToken) =>
            IsUp ? Task.CompletedTask : throw new FormatException("12 Rose Street");
    }

    /// <summary>Has one row, of a cluster whose clock was far ahead.</summary>
    private sealed class ForeignTarget : IProjection<Door.Hall>, IProjectionOwnership
    {
        public const long FutureVersion = long.MaxValue / 4;

        private (string? Owner, long Version) record = ("another", FutureVersion);

        public EntityChange<Door.Hall>? Last { get; private set; }

        public Task ApplyAsync(IReadOnlyList<EntityChange<Door.Hall>> changes, CancellationToken cancellationToken)
        {
            Last = changes[^1];
            return Task.CompletedTask;
        }

        public Task<IReadOnlyList<string>> ListKeysAsync(long firstHash, long lastHash, CancellationToken cancellationToken) =>
            Task.FromResult<IReadOnlyList<string>>(["back"]);

        public Task<(string? Owner, long Version)> ReadOwnerAsync(CancellationToken cancellationToken) => Task.FromResult(record);

        public Task<bool> TryWriteOwnerAsync(string? expected, string owner, long version, CancellationToken cancellationToken)
        {
            record = (owner, version);
            return Task.FromResult(true);
        }
    }
}
