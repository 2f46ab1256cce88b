using System.Collections.Concurrent;
using Divvy.Client.AspNetCore;
using Divvy.Client.Storage;
using Divvy.Entities;
using Divvy.Exploration.Theater;
using Divvy.Node;

// Sells tickets and keeps wallets. A test registers the class Outside, which also says what mistake is planted.
var builder = WebApplication.CreateBuilder(args);
builder.AddShardNode("theater");
builder.Services.AddEntity<Booking>().AddEntity<Show>().AddEntity<Wallet>().AddEffect<Providers>();
builder.Services.AddEntity<Membership>().AddEntity<Inbox>().AddEffect<Bank>().AddEffect<Invoicing>();
builder.Services.AddHttpClient<Bank>();
builder.Services.AddSingleton(_ => new ConcurrentDictionary<string, string>());

var app = builder.Build();
var outside = app.Services.GetRequiredService<Outside>();
app.MapPost("/bookings", async (BookingState wish, EntityClient entities) =>
{
    var id = outside.Has(Mistake.RandomKeyInHandler) ? Guid.NewGuid() : entities.NewId(); // RandomKeyInHandler
    await entities.Get<Booking>($"{id}").PlaceAsync(wish.Address, wish.Seats);
    await outside.AfterBooking();
    return $"{id}";
}).WithIdempotencyKey();

app.MapPost("/bookings/{id}", async (string id, BookingState wish, EntityClient entities) =>
{
    await entities.Get<Booking>(id).PlaceAsync(wish.Address, wish.Seats);
    return await entities.Get<Booking>(id).WaitForOutcomeAsync(TimeSpan.FromHours(1));
}).WithIdempotencyKeyAt<Booking>("id");

var topUp = app.MapPost("/wallets/{id}", (string id, int cents, EntityClient entities) =>
{
    var key = outside.Has(Mistake.ProviderInHandler) ? null : entities.RequestId; // ProviderInHandler
    outside.Charge(key ?? Guid.NewGuid(), cents);
    return entities.Get<Wallet>(id).AddAsync(cents, "card");
});
if (!outside.Has(Mistake.EndpointWithoutKey))
    topUp.WithIdempotencyKey(); // EndpointWithoutKey

app.MapPost("/webhooks/direct/{member}/{debit}", async (string member, Guid debit, EntityClient entities) =>
{
    if (outside.Has(Mistake.WebhookSeenBeforeCommit) && !outside.Insert("seen", debit)) // WebhookSeenBeforeCommit
        return;
    var confirmed = entities.Get<Membership>(member).ConfirmAsync(debit);
    if (!outside.Has(Mistake.WebhookAcknowledgedEarly)) // WebhookAcknowledgedEarly
        await confirmed;
});
app.MapPost("/webhooks/inbox/{member}/{debit}", (string member, Guid debit, EntityClient entities) =>
    entities.Get<Inbox>("bank").AcceptAsync(member, debit));
app.MapPost("/webhooks/strict/{member}/{debit}", async (string member, Guid debit, EntityClient entities) =>
{
    var membership = entities.Get<Membership>(member);
    if ((await membership.ShowAsync()).Status == "new")
        return Results.NotFound();
    await membership.ConfirmAsync(debit);
    return Results.Ok();
});

app.MapPost("/visits/{id}", (string id, ShardStore store) => store.UpdateAsync<int>(id, count => count + 1))
    .RequireShard("id").WithIdempotencyKey();
app.MapGet("/visits/{id}", (string id, ShardStore store) => store.Get<int>(id)).RequireShard("id");
app.Run();
