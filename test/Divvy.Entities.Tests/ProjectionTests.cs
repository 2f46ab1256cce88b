using System.Text;
using Divvy.Client.Storage;
using Divvy.Entities.Tests.Fixtures;
using Divvy.StorageFormats;
using Divvy.TestKit;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

public sealed class ProjectionTests
{
    private static readonly string[] keys = [.. Enumerable.Range(10, 40).Select(number => $"k{number}")];
    private static readonly TimeSpan longestRetry = TimeSpan.FromSeconds(30);

    private readonly Table table = new();

    /// <summary>Whether the instances that start from now on have the projection.</summary>
    private bool isDeployed = true;

    [Theory]
    [InlineData(ValueLoading.Resident)]
    [InlineData(ValueLoading.OnDemand)]
    public async Task Versions_AcrossDeletionsMovesAndAClockThatIsSetBack_Rise(ValueLoading loading)
    {
        await using var world = await StartAsync(3, loading);
        Func<Task>[] between =
        [
            () => world.Cluster.MoveAsync("k"),
            () => world.AdvanceAsync(TimeSpan.FromMinutes(1), times: 2),
            () => Task.Run(() => world.Clock.SetBack(TimeSpan.FromHours(5))),
            () => world.Cluster.OwnerOf("k").CrashAsync(),
            () => world.AdvanceAsync(TimeSpan.FromDays(2), times: 2),
        ];

        foreach (var (round, disturb) in between.Index())
        {
            await world.Clerk("k").NoteAsync($"{round}");
            await world.Clerk("k").WaitForProjectionsAsync();
            table.Rows.ShouldBe([$"k={round}"]);
            await disturb();
            await world.Clerk("k").ClearAsync();
            await world.Clerk("k").WaitForProjectionsAsync();
            table.Rows.ShouldBeEmpty();
        }

        table.Received.Select(change => change.Version).ShouldBeInOrder();
    }

    [Fact]
    public async Task Target_ThatIsDown_BlocksNoTurn_AndGetsOnlyTheLatestStatesAfterACrash()
    {
        await using var world = await StartAsync(3, options: options => options.TurnTimeout = TimeSpan.FromSeconds(2));
        await world.Cluster.WaitForEntitiesAsync();
        table.Before = _ => throw new IOException("The database is down.");
        foreach (var note in new[] { "a", "b", "c" })
            await Task.WhenAll(keys.Select(key => world.Clerk(key).NoteAsync(note)));
        await world.AdvanceAsync(TimeSpan.FromHours(1), times: 2);

        var failure = await Should.ThrowAsync<EntityException>(world.Clerk(keys[0]).WaitForProjectionsAsync());
        failure.Reason.ShouldBe("The projection table has not caught up. System.IO.IOException: The database is down.");
        (await world.ValuesAsync(keys[0], ValueKind.Change, nameof(Clerk))).ShouldHaveSingleItem();
        await world.Cluster.Instances[0].CrashAsync();
        table.Before = null;
        await world.AdvanceAsync(longestRetry, times: 1);

        table.Rows.ShouldBe(keys.Select(key => $"{key}=abc"));
        table.Received.ShouldAllBe(change => change.State.Count == 3);
    }

    [Fact]
    public async Task Entity_ForWhichItAlwaysThrows_HoldsUpNoOther_AndIsNotLost()
    {
        await using var world = await StartAsync(1);
        table.Before = changes => changes.Any(change => change.Key == "k20") ? throw new FormatException("No such date.") : Task.CompletedTask;

        await Task.WhenAll(keys.Select(key => world.Clerk(key).NoteAsync("a")));
        await world.Cluster.WaitForEntitiesAsync();
        table.Rows.ShouldBe(keys.Except(["k20"]).Select(key => $"{key}=a"));
        world.Log.Text.ShouldContain("The projection table failed for Clerk/k20; retrying until it succeeds. No such date.");

        await world.AdvanceAsync(TimeSpan.FromDays(10), times: 2);
        table.Before = null;
        await world.AdvanceAsync(longestRetry);
        table.Rows.ShouldContain("k20=a");
    }

    [Fact]
    public async Task Target_ThatNeverReturns_IsAbandoned()
    {
        await using var world = await StartAsync(1);
        await world.Cluster.WaitForEntitiesAsync();
        var entered = new TaskCompletionSource();
        table.Before = _ => entered.TrySetResult() ? new TaskCompletionSource().Task : Task.CompletedTask;
        await world.Clerk("k").NoteAsync("a");
        await entered.Task.Within("the batch");

        await world.AdvanceAsync(TimeSpan.FromSeconds(30));
        await world.AdvanceAsync(TimeSpan.FromSeconds(1));

        table.Rows.ShouldBe(["k=a"]);
        world.Log.Text.ShouldContain("did not return within 30 s");
    }

    [Theory]
    [InlineData(ValueLoading.Resident)]
    [InlineData(ValueLoading.OnDemand)]
    public async Task NewProjection_FillsItself_AlsoAfterAnOwnerWithoutIt(ValueLoading loading)
    {
        isDeployed = false;
        await using var world = await StartAsync(1, loading);
        var older = world.Cluster.Instances[0];
        await Task.WhenAll(keys.Select(key => world.Clerk(key).NoteAsync("a")));
        isDeployed = true;
        var newer = await world.Cluster.AddInstanceAsync();
        foreach (var key in new[] { keys[0], keys[1] })
            await world.Cluster.MoveAsync(key, newer);
        await world.AdvanceAsync(TimeSpan.FromMinutes(1), times: 1);
        table.Rows.ShouldContain($"{keys[0]}=a");
        (await world.ClientFor("k").GetProjectionStatusAsync("table")).Progress.ShouldBeInRange(0.25, 1);

        foreach (var key in new[] { keys[0], keys[1] })
            await world.Cluster.MoveAsync(key, older);
        await world.Clerk(keys[0]).NoteAsync("b");
        await world.Clerk(keys[1]).ClearAsync();
        await older.DrainAsync();
        await world.AdvanceAsync(TimeSpan.FromSeconds(1), times: 1);

        table.Rows.ShouldBe([$"{keys[0]}=ab", .. keys[2..].Select(key => $"{key}=a")]);
        (await world.ClientFor("k").GetProjectionStatusAsync("table")).ShouldBe(new(1, IsFilled: true));
    }

    [Fact]
    public async Task FilledProjection_AfterMovesAndACrash_CopiesNothing_UntilItIsRebuilt()
    {
        await using var world = await StartAsync(3);
        await Task.WhenAll(keys.Select(key => world.Clerk(key).NoteAsync("a")));
        await world.AdvanceAsync(TimeSpan.FromMinutes(1), times: 2);
        table.Truncate();

        await world.Cluster.MoveAsync(keys[0]);
        await world.AdvanceAsync(TimeSpan.FromMinutes(1), times: 1);
        await world.Cluster.OwnerOf(keys[0]).CrashAsync();
        await world.AdvanceAsync(TimeSpan.FromMinutes(1), times: 1);
        table.Rows.ShouldBeEmpty();

        await world.ClientFor("k").RebuildProjectionAsync("table");
        (await world.ClientFor("k").GetProjectionStatusAsync("table")).IsFilled.ShouldBeFalse();
        await world.AdvanceAsync(TimeSpan.FromSeconds(10));
        table.Rows.Length.ShouldBe(keys.Length);
        (await Should.ThrowAsync<EntityException>(world.ClientFor("k").RebuildProjectionAsync("a/b"))).Reason.ShouldContain("no projection");
    }

    [Fact]
    public async Task Rebuild_WithADamagedRecord_ReplacesIt()
    {
        await using var world = await StartAsync(1);
        await world.Clerk("k").NoteAsync("a");
        await world.AdvanceAsync(TimeSpan.FromMinutes(1), times: 2);
        table.Truncate();
        await world.WriteAsync(FillRecord.Key, FillRecord.NameOf("table"), new([0xff], 0));

        await world.ClientFor("k").RebuildProjectionAsync("table");

        await world.AdvanceAsync(TimeSpan.FromSeconds(10));
        table.Rows.ShouldHaveSingleItem();
    }

    [Theory]
    [InlineData(ValueLoading.Resident)]
    [InlineData(ValueLoading.OnDemand)]
    public async Task Fill_StoresAValueOnlyForARejectedEntity(ValueLoading loading)
    {
        isDeployed = false;
        await using var world = await StartAsync(1, loading);
        await Task.WhenAll(keys.Select(key => world.Clerk(key).NoteAsync("a")));
        table.Before = changes => changes.Any(change => change.Key == "k20") ? throw new FormatException() : Task.CompletedTask;
        isDeployed = true;

        await world.Cluster.AddInstanceAsync();
        await world.Cluster.Instances[0].DrainAsync();
        await world.SettleAsync();

        table.Rows.Length.ShouldBe(keys.Length - 1);
        var marks = (await world.ExportAsync()).Where(one => ValueNames.Parse(one.Key.Name)?.Kind == ValueKind.Change);
        marks.Select(one => one.Key.Key).ShouldBe(["k20"]);
        table.Before = null;
        await world.SettleAsync();
        table.Rows.Length.ShouldBe(keys.Length);
    }

    [Fact]
    public async Task Target_ThatRecordsNoOwner_ButListsKeys_RejectsAnEmptyCopy()
    {
        await using var owner = await StartAsync(1);
        await owner.Clerk("k").NoteAsync("a");
        await owner.Cluster.WaitForEntitiesAsync();
        await using var copy = await StartAsync(1);

        await copy.Clerk("other").NoteAsync("b");
        await copy.SettleAsync();

        table.Rows.ShouldBe(["k=a"]);
        owner.Log.Text.ShouldContain("Implement IProjectionOwnership");
    }

    [Fact]
    public async Task Row_OfALostEntity_ThatArrivesAfterTheRebuild_IsDeleted()
    {
        await using var world = await StartAsync(1);
        await world.Cluster.WaitForEntitiesAsync();
        var backup = await world.ExportAsync();
        await world.Clerk("k").NoteAsync("a");
        await world.Cluster.WaitForEntitiesAsync();
        await world.ImportAsync(backup.Where(one => one.Key.Key == FillRecord.Key));
        await world.Clerk("k").NoteAsync("b");
        await world.AdvanceAsync(TimeSpan.FromSeconds(10), times: 2);

        await table.ApplyAsync([table.Received.First() with { Key = "lost" }], default);
        await world.SettleAsync();

        table.Rows.ShouldBe(["k=ab"]);
    }

    [Fact]
    public async Task ManyRejectedEntities_HoldUpNoLaterChange()
    {
        await using var world = await StartAsync(1);
        table.Before = changes => changes.Any(change => change.Key != "sound") ? throw new FormatException() : Task.CompletedTask;
        await Task.WhenAll(Enumerable.Range(0, 500).Select(number => world.Clerk($"{number}").NoteAsync("a")));
        await world.Cluster.WaitForEntitiesAsync();

        await world.Clerk("sound").NoteAsync("a");
        await world.Cluster.WaitForEntitiesAsync();

        table.Rows.ShouldBe(["sound=a"]);
    }

    [Fact]
    public async Task State_ThatAnOperatorRepairs_IsProjected()
    {
        await using var world = await StartAsync(2);

        await world.WriteAsync("k", nameof(Clerk), new(Encoding.UTF8.GetBytes("[\"repaired\"]"), 0));
        await world.Cluster.WaitForEntitiesAsync();

        table.Rows.ShouldBe(["k=repaired"]);
    }

    [Fact]
    public void Registration_WithAMistake_IsRejectedAtTheStart()
    {
        var services = new ServiceCollection();
        var projection = (ProjectionBuilder)services.AddProjection<Clerk>("table", World.Space);
        using var provider = services.BuildServiceProvider();

        Should.Throw<InvalidOperationException>(() => projection.Build(provider)).Message.ShouldContain("has no target");
        Should.Throw<InvalidOperationException>(() => services.AddProjection<Clerk>("table", World.Space)).Message.ShouldContain("already");
        Should.Throw<ArgumentException>(() => services.AddProjection<Clerk>("a b", World.Space)).Message.ShouldContain("letters, digits");
    }

    private Task<World> StartAsync(int instances, ValueLoading loading = ValueLoading.Resident, Action<EntityOptions>? options = null) =>
        World.StartAsync(instances, options, loading, services =>
        {
            if (isDeployed)
                services.AddProjection<Clerk>("table").To(_ => table);
        });
}
