using System.Net;
using Divvy.Entities.Tests.Fixtures;

namespace Divvy.Entities.Tests;

/// <summary>The entities of samples/Entities, through its endpoints. <see cref="EventTests"/> has the chat.</summary>
public sealed class SampleTests : IAsyncLifetime
{
    private World world = null!;
    private HttpClient http = null!;

    public async Task InitializeAsync() => http = (world = await World.StartAsync()).Cluster.CreateClient();

    public async Task DisposeAsync() => await world.DisposeAsync();

    [Fact]
    public async Task Bank_ConcurrentTransfers_NeverOverdraw()
    {
        await http.PostAsync("/accounts/ann/deposit?amount=100", null);

        var responses = await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => http.PostAsync("/accounts/ann/transfer?to=bob&amount=30", null)));
        await world.Cluster.OwnerOf("ann").CrashAsync();
        await world.AdvanceAsync(TimeSpan.FromSeconds(2));

        responses.Count(one => one.StatusCode == HttpStatusCode.Conflict).ShouldBe(2);
        (await http.GetStringAsync("/accounts/ann"), await http.GetStringAsync("/accounts/bob")).ShouldBe(("10", "90"));
    }

    [Fact]
    public async Task Cart_IsDeletedADayAfterItsLastChange()
    {
        foreach (var _ in new[] { 1, 2 })
        {
            await http.PostAsync("/carts/c/tea", null);
            await world.AdvanceAsync(TimeSpan.FromHours(23));
        }

        (await http.GetStringAsync("/carts/c")).ShouldBe("""{"tea":2}""");
        await world.AdvanceAsync(TimeSpan.FromHours(1));
        (await http.GetStringAsync("/carts/c")).ShouldBe("{}");
        (await world.ClientFor("c").ListAsync<Cart>().ToListAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Tracker_GoesOfflineAfterSilence()
    {
        await http.PutAsJsonAsync("/devices/d", new Position { Latitude = 1, Longitude = 2 });
        (await http.GetFromJsonAsync<Position>("/devices/d"))!.IsOnline.ShouldBeTrue();

        await world.AdvanceAsync(TimeSpan.FromMinutes(5));

        (await http.GetFromJsonAsync<Position>("/devices/d")).ShouldBe(new() { Latitude = 1, Longitude = 2 });
    }

    [Fact]
    public async Task Reminders_AppearInTheRoomUnlessCancelled()
    {
        await http.PutAsync("/users/ann/reminders/a?at=2026-01-02T00:00Z&text=cancelled", null);
        await http.PutAsync("/users/ann/reminders/b?at=2026-01-03T00:00Z&text=call", null);
        await http.DeleteAsync("/users/ann/reminders/a");

        await world.AdvanceAsync(TimeSpan.FromDays(2));

        (await world.ClientFor("ann").Get<Room>("ann").ReadEventsAsync(after: 0).FirstAsync()).Value.Text.ShouldBe("call");
    }

    [Fact]
    public async Task Limiter_AllowsTenAMinuteAcrossInstances()
    {
        var responses = await Task.WhenAll(Enumerable.Range(0, 25).Select(_ => http.PostAsync("/limits/ann", null)));
        await world.AdvanceAsync(TimeSpan.FromMinutes(1));

        responses.Count(one => one.IsSuccessStatusCode).ShouldBe(10);
        (await http.PostAsync("/limits/ann", null)).IsSuccessStatusCode.ShouldBeTrue();
    }

    [Fact]
    public async Task Room_PagesThroughItsHistory()
    {
        for (var number = 0; number < 60; number++)
            await http.PostAsJsonAsync("/rooms/lobby", new Line("ann", $"{number}"));

        var newest = (await http.GetFromJsonAsync<KeyValuePair<long, Line>[]>("/rooms/lobby/history"))!;
        var older = (await http.GetFromJsonAsync<KeyValuePair<long, Line>[]>($"/rooms/lobby/history?before={newest[^1].Key}"))!;

        newest.Concat(older).Select(one => one.Value.Text).ShouldBe(Enumerable.Range(0, 60).Reverse().Select(number => $"{number}"));
    }

    [Fact]
    public async Task Leaderboard_KeepsTheBestUntilItsWeeklyJob()
    {
        await Task.WhenAll(Enumerable.Range(0, 30).Select(points => http.PostAsJsonAsync("/boards/weekly", new Score($"p{points % 15}", points))));
        await world.Cluster.WaitForEntitiesAsync();

        (await http.GetFromJsonAsync<Score[]>("/boards/weekly"))!.Select(one => one.Points).ShouldBe([29, 28, 27, 26, 25, 24, 23, 22, 21, 20]);
        await world.AdvanceAsync(TimeSpan.FromDays(4));
        (await http.GetStringAsync("/boards/weekly")).ShouldBe("[]");
    }
}
