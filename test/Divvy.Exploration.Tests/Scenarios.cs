using System.Net.Http.Json;
using Divvy.Exploration.Theater;
using Divvy.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Exploration.Tests;

/// <summary>The tests that the theater's developers would write. They do not know which mistake is planted.</summary>
internal static class Scenarios
{
    public static Func<ScenarioRun, Task> For(Mistake mistake) =>
        mistake >= Mistake.EndpointWithoutKey ? run => GiveAsync(run, mistake) : run => BookAsync(run, mistake);

    public static async Task BookAsync(ScenarioRun run, Mistake mistake)
    {
        var outside = await run.StartTheaterAsync(mistake);
        var id = await run.PostAsync("/bookings", new BookingState { Address = "ann@example.com", Seats = 2 });
        await run.SettleAsync();

        var status = await run.Entities.Get<Booking>(id).StatusAsync();
        var taken = await run.Entities.Get<Show>("hamlet").TakenAsync();
        (status, taken, outside.Charged, outside.Mails.Count).ShouldBeOneOf(("paid", 2, 200, 1), ("failed", 0, 0, 0));
    }

    public static async Task GiveAsync(ScenarioRun run, Mistake mistake)
    {
        var outside = await run.StartTheaterAsync(mistake);
        await run.PostAsync("/wallets/ann?cents=100");
        await run.Entities.Get<Wallet>("ann").GiveTomorrowAsync("bob", 30);
        await run.AdvanceAsync(TimeSpan.FromDays(1));

        var ann = await run.Entities.Get<Wallet>("ann").BalanceAsync();
        var bob = await run.Entities.Get<Wallet>("bob").BalanceAsync();
        (outside.Charged, ann, bob).ShouldBe((100, 70, 30));
    }

    public static async Task<Outside> StartTheaterAsync(this ScenarioRun run, Mistake mistake = Mistake.None)
    {
        var outside = new Outside(mistake);
        await run.StartAsync<Booking>(options =>
            options.ConfigureWebHost = web => web.ConfigureServices(services => services.AddSingleton(outside)));
        return outside;
    }

    public static async Task<string> PostAsync(this ScenarioRun run, string path, object? body = null)
    {
        using var client = run.CreateClient();
        client.DefaultRequestHeaders.Add("Idempotency-Key", $"{Guid.NewGuid()}");
        using var response = await client.PostAsJsonAsync(path, body);
        return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
    }
}
