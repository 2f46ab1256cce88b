using Divvy.Entities.Tests.Fixtures;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>A projection whose target is no longer the one that it has written (D9 in docs/design/history.md).</summary>
public sealed class ChangedTargetTests
{
    private const string Noticed = "has lost rows";

    private static readonly TimeSpan checkInterval = TimeSpan.FromSeconds(11);

    private readonly Target target = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Target_ThatIsRestoredOrEmptiedWhileNothingChanges_IsRebuilt(bool isEmptied)
    {
        await using var world = await StartAsync(2);
        var backup = await WriteAroundABackupAsync(world);

        target.Replace(isEmptied ? new() : backup);
        await world.AdvanceAsync(checkInterval, times: 1);

        world.Log.Text.ShouldContain(Noticed);
        await world.AdvanceAsync(checkInterval, times: 1);
        target.Rows.ShouldBe(["a=12", "b=1", "c=2"]);
    }

    [Fact]
    public async Task Target_ThatIsRestoredAndThenWrittenByOtherInstances_IsRebuilt()
    {
        await using var world = await StartAsync(1);
        var backup = await WriteAroundABackupAsync(world);
        await world.Cluster.OwnerOf("a").CrashAsync();

        target.Replace(backup);
        await world.Cluster.AddInstanceAsync();
        await world.Clerk("b").NoteAsync("3");
        await world.SettleAsync();

        target.Rows.ShouldBe(["a=12", "b=13", "c=2"]);
    }

    [Fact]
    public async Task Target_ThatIsRestoredToTheTimeOfAFormerClusterWithTheseValues_IsRebuilt()
    {
        await using var world = await StartAsync(1);
        var backup = await WriteAroundABackupAsync(world);

        target.Replace(backup with { Owner = $"{backup.Owner}-former" });
        await world.AdvanceAsync(checkInterval, times: 2);

        world.Log.Text.ShouldContain(Noticed);
        target.Rows.ShouldBe(["a=12", "b=1", "c=2"]);
    }

    [Fact]
    public async Task Target_ThatIsReplacedByThatOfAnotherCluster_IsReported_AndLeftAlone()
    {
        await using var world = await StartAsync(1);
        await WriteAroundABackupAsync(world);

        target.Replace(new() { Owner = "another", Version = 7 });
        await world.AdvanceAsync(checkInterval, times: 1);

        world.Log.Text.ShouldContain("its target holds the entities of another cluster");
        await world.Clerk("a").NoteAsync("3");
        await world.SettleAsync();
        target.Rows.ShouldBeEmpty();
    }

    [Fact]
    public async Task Target_WhoseRecordAnotherInstanceRaisesDuringAClaim_IsNotRebuilt_AndRestsWhenIdle()
    {
        await using var world = await StartAsync(2);
        var other = world.KeyAwayFrom("a");
        await world.Clerk("a").NoteAsync("1");
        await world.SettleAsync();
        var before = target.Content;
        for (var change = 0; change < 2; change++)
        {
            await world.Clerk(other).NoteAsync("1");
            await world.Clerk(other).WaitForProjectionsAsync();
        }

        // The response to a read that was made before those changes arrives only now.
        target.LateRead = before;
        await world.Clerk("a").NoteAsync("2");
        await world.Clerk("a").WaitForProjectionsAsync();
        await world.SettleAsync();

        world.Log.Text.ShouldNotContain(Noticed);
        var idle = target.Content;
        await world.SettleAsync();
        target.Content.ShouldBeSameAs(idle);
    }

    private async Task<Content> WriteAroundABackupAsync(World world)
    {
        await world.Clerk("a").NoteAsync("1");
        await world.Clerk("b").NoteAsync("1");
        await world.SettleAsync();
        var backup = target.Content;
        await world.Clerk("a").NoteAsync("2");
        await world.Clerk("c").NoteAsync("2");
        await world.SettleAsync();
        target.Rows.ShouldBe(["a=12", "b=1", "c=2"]);
        world.Log.Text.ShouldNotContain(Noticed);
        return backup;
    }

    private Task<World> StartAsync(int instances) =>
        World.StartAsync(instances, more: services => services.AddProjection<Clerk>("table").To(_ => target));

    private sealed record Content
    {
        public string? Owner { get; init; }

        public long Version { get; init; }

        public EntityChange<List<string>>[] Changes { get; init; } = [];
    }

    private sealed class Target : IProjection<List<string>>, IProjectionOwnership
    {
        private readonly Lock gate = new();

        public Content Content { get; private set; } = new();

        /// <summary>What the next read of the owner returns instead.</summary>
        public Content? LateRead { get; set; }

        public string[] Rows =>
        [
            .. Content.Changes.GroupBy(change => change.Key, (_, changes) => changes.MaxBy(change => change.Version))
                .Select(row => $"{row.Key}={string.Concat(row.State!)}").Order(StringComparer.Ordinal),
        ];

        public void Replace(Content content)
        {
            lock (gate)
                Content = content;
        }

        public Task ApplyAsync(IReadOnlyList<EntityChange<List<string>>> changes, CancellationToken cancellationToken)
        {
            lock (gate)
                Content = Content with { Changes = [.. Content.Changes, .. changes] };
            return Task.CompletedTask;
        }

        public Task<(string? Owner, long Version)> ReadOwnerAsync(CancellationToken cancellationToken)
        {
            lock (gate)
            {
                var read = LateRead ?? Content;
                LateRead = null;
                return Task.FromResult((read.Owner, read.Version));
            }
        }

        public Task<bool> TryWriteOwnerAsync(string? expected, string owner, long version, CancellationToken cancellationToken)
        {
            lock (gate)
            {
                if (Content.Owner is not null && Content.Owner != expected)
                    return Task.FromResult(false);
                Content = Content with { Owner = owner, Version = Math.Max(version, Content.Version) };
                return Task.FromResult(true);
            }
        }
    }
}
