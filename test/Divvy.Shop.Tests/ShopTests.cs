using System.Collections.Concurrent;
using System.Net;
using Divvy.Entities;
using Divvy.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using global::Shop;

namespace Divvy.Shop.Tests;

public sealed class ShopTests : IAsyncLifetime
{
    private readonly FakeTimeProvider clock = new(new DateTimeOffset(2027, 1, 15, 0, 0, 0, TimeSpan.Zero));
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("divvy-shop-");

    /// <summary>What the provider has charged under each identifier.</summary>
    private readonly ConcurrentDictionary<Guid, int> charges = [];

    private TestCluster cluster = null!;
    private HttpClient client = null!;

    /// <summary>What the provider throws after it has charged.</summary>
    private Exception? failure;

    private EntityClient Entities => cluster.Instances[0].Services.GetRequiredService<EntityClient>();

    public async Task InitializeAsync()
    {
        cluster = await TestCluster.StartAsync<Order>(3, options =>
        {
            options.TimeProvider = clock;
            options.ConfigureWebHost = web => web.UseSetting("ConnectionStrings:Admin", $"Data Source={directory}/admin.db;Pooling=false");
        });
        cluster.ReplaceEffect<Payments>(nameof(Payments.Charge), (string card, int cents, string? note, EffectInfo effect) =>
        {
            if (card == "declined")
                throw new CardDeclinedException();
            charges.TryAdd(effect.Id, cents);
            return failure is null ? new Receipt(effect.Id, cents, note) : throw failure;
        });
        cluster.ReplaceEffect<Payments>(nameof(Payments.Refund), (Guid charge) => { charges[charge] = 0; });
        client = cluster.CreateClient();
        await client.PostAsync("/stock/tea?count=10&cents=300", null);
        await client.PostAsync("/stock/cup?count=1&cents=500", null);
    }

    public async Task DisposeAsync()
    {
        await cluster.DisposeAsync();
        directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Checkout_WithACrashAfterTheCharge_ChargesOnce()
    {
        var crash = cluster.CrashAfterNextEffectAsync<Payments>();
        var order = await CheckOutAsync("visa", ("tea", 2), ("cup", 1));
        await crash;
        await cluster.WaitForEntitiesAsync();

        (await Entities.Get<Order>(order).ShowAsync()).Status.ShouldBe(OrderStatus.Paid);
        charges.Values.ShouldBe([1100]);
        (await StockAsync()).ShouldBe((8, 0));
    }

    [Theory]
    [InlineData("declined", 1, "The card was declined.")]
    [InlineData("visa", 2, "Only 1 of cup are left.")]
    public async Task Checkout_ThatIsRejected_ReturnsItsItems(string card, int cups, string reason)
    {
        var order = await CheckOutAsync(card, ("tea", 2), ("cup", cups));
        await cluster.WaitForEntitiesAsync();

        (await Entities.Get<Order>(order).ShowAsync()).Reason.ShouldBe(reason);
        charges.ShouldBeEmpty();
        (await StockAsync()).ShouldBe((10, 1));
    }

    [Fact]
    public async Task Checkout_WhoseProviderNeverConfirms_IsRefundedAfterADay()
    {
        failure = new TimeoutException();
        var order = await CheckOutAsync("visa", ("tea", 1));

        await AdvanceAsync(TimeSpan.FromHours(23));
        charges.Values.ShouldBe([300]);
        await AdvanceAsync(TimeSpan.FromHours(1));

        (await Entities.Get<Order>(order).ShowAsync()).Status.ShouldBe(OrderStatus.Failed);
        charges.Values.ShouldBe([0]);
        (await StockAsync()).ShouldBe((10, 1));
    }

    [Fact]
    public async Task Billing_ThroughAnOutageOfTheProvider_MissesNoMonth()
    {
        await client.PutAsync("/subscriptions/ann?card=visa", null);
        failure = new HttpRequestException();
        await AdvanceAsync(TimeSpan.FromDays(17));
        await AdvanceAsync(TimeSpan.FromHours(10));
        failure = null;
        await AdvanceAsync(TimeSpan.FromDays(28));

        var receipts = (await Entities.Get<Subscription>("ann").ShowAsync()).Receipts;
        receipts.Select(receipt => receipt.Note).ShouldBe(["2027-02", "2027-03"], ignoreOrder: true);
        charges.Count.ShouldBe(2);
    }

    [Fact]
    public async Task AdminList_FiltersByStatus()
    {
        var paid = await CheckOutAsync("visa", ("tea", 1));
        var failed = await CheckOutAsync("declined", ("tea", 1));
        await cluster.WaitForEntitiesAsync();

        (await client.GetStringAsync("/admin/orders?status=Paid")).ShouldBe($$"""[{"id":"{{paid}}","customer":"ann","status":"Paid","cents":300}]""");
        (await client.GetStringAsync("/admin/orders")).ShouldContain(failed);
        (await client.PostAsync("/carts/ann/checkout?card=visa", null)).StatusCode.ShouldBe(HttpStatusCode.Conflict);
    }

    private async Task<string> CheckOutAsync(string card, params (string Sku, int Count)[] items)
    {
        foreach (var (sku, count) in items)
            await client.PostAsync($"/carts/ann/items?sku={sku}&count={count}", null);
        using var response = await client.PostAsync($"/carts/ann/checkout?card={card}", null);
        return (await response.Content.ReadFromJsonAsync<string>())!;
    }

    private async Task<(int Tea, int Cups)> StockAsync() =>
        ((await Entities.Get<Stock>("tea").ShowAsync()).Count, (await Entities.Get<Stock>("cup").ShowAsync()).Count);

    private async Task AdvanceAsync(TimeSpan by)
    {
        await cluster.WaitForEntitiesAsync();
        clock.Advance(by);
        await cluster.WaitForEntitiesAsync();
    }
}
