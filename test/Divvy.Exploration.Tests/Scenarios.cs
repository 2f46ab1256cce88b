using Divvy.Exploration.Theater;
using Divvy.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Exploration.Tests;

/// <summary>The tests that the theater's developers would write. They do not know which mistake is planted.</summary>
internal static class Scenarios
{
    public static Func<ScenarioRun, Task> For(Mistake mistake) => mistake switch
    {
        >= Mistake.SecondWriteSkipped => run => BillAsync(run, mistake),
        >= Mistake.WebhookCountsTwice => run => JoinAsync(run, mistake),
        >= Mistake.EndpointWithoutKey => run => GiveAsync(run, mistake),
        _ => run => BookAsync(run, mistake),
    };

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

    public static async Task JoinAsync(ScenarioRun run, Mistake mistake, string webhookEndpoint = "direct")
    {
        var outside = await run.StartTheaterAsync(mistake, webhookEndpoint);
        await run.Entities.Get<Membership>("ann").JoinAsync();
        await run.SettleAsync();

        var membership = await run.Entities.Get<Membership>("ann").ShowAsync();
        (membership.Status, membership.Months, outside.Charged).ShouldBe(("active", 1, 100));
    }

    public static async Task BillAsync(ScenarioRun run, Mistake mistake)
    {
        var outside = await run.StartTheaterAsync(mistake);
        await run.Entities.Get<Membership>("ann").BillAsync();
        await run.SettleAsync();

        outside.Rows.Keys.Select(row => row.Table).ShouldBe(["invoice", "line"], ignoreOrder: true);
    }

    public static async Task<Outside> StartTheaterAsync(this ScenarioRun run, Mistake mistake = Mistake.None, string webhookEndpoint = "direct")
    {
        var outside = new Outside(mistake) { BeforeWrite = () => run.FaultPoint("write") };
        await run.StartAsync<Booking>(options => options.ConfigureWebHost = web => web.ConfigureServices(services => services
            .AddSingleton(outside)
            .AddHttpClient<Bank>()
            .ConfigurePrimaryHttpMessageHandler(() => new FakeBank(run, outside, webhookEndpoint))
            .AddHttpMessageHandler(run.CreateFaultHandler)));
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
