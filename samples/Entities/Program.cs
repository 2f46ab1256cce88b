var builder = WebApplication.CreateBuilder(args);
builder.AddShardNode("demo");
builder.Services.AddEntity<Account>().AddEntity<Cart>().AddEntity<Room>().AddEntity<Tracker>()
    .AddEntity<Reminders>().AddEntity<Limiter>().AddEntity<Leaderboard>().AddEntity<Auction>();
builder.Services.AddEntityJob<Leaderboard>("weekly", Recurrence.Cron("0 0 * * MON"), board => board.Reset());

var app = builder.Build();
app.UseWebSockets();
var entities = app.Services.GetRequiredService<EntityClient>();

app.MapGet("/accounts/{id}", (string id) => entities.Get<Account>(id).BalanceAsync());
app.MapPost("/accounts/{id}/deposit", (string id, decimal amount) => entities.Get<Account>(id).DepositAsync(amount)).WithIdempotencyKey();
app.MapPost("/accounts/{id}/transfer", async (string id, string to, decimal amount) =>
{
    try
    {
        await entities.Get<Account>(id).TransferAsync(to, amount);
        return Results.NoContent();
    }
    catch (EntityException failure) when (failure.Is<InvalidOperationException>())
    {
        return Results.Conflict(failure.Reason);
    }
}).WithIdempotencyKey();

app.MapGet("/carts/{id}", (string id) => entities.Get<Cart>(id).ItemsAsync());
app.MapPost("/carts/{id}/{item}", (string id, string item) => entities.Get<Cart>(id).AddAsync(item));

app.MapGet("/rooms/{id}", (string id) => entities.Get<Room>(id).ToEventStream());
app.MapGet("/rooms/{id}/history", (string id, long before = long.MaxValue) => entities.Get<Room>(id).ScrollAsync(before));
app.MapPost("/rooms/{id}", (string id, Line line) => entities.Get<Room>(id).SayAsync(line.User, line.Text));

app.MapGet("/auctions/{id}", (string id) => entities.Get<Auction>(id).ShowAsync());
app.MapGet("/auctions/{id}/events", (string id) => entities.Get<Auction>(id).ToEventStream());
app.MapPut("/auctions/{id}", (string id, DateTimeOffset until) => entities.Get<Auction>(id).OpenAsync(until));
app.MapPost("/auctions/{id}/bids", (string id, string bidder, decimal amount) => entities.Get<Auction>(id).BidAsync(bidder, amount));

app.MapGet("/devices/{id}", (string id) => entities.Get<Tracker>(id).FindAsync());
app.MapPut("/devices/{id}", (string id, Position at) => entities.Get<Tracker>(id).ReportAsync(at.Latitude, at.Longitude));

app.MapPut("/users/{id}/reminders/{name}", (string id, string name, DateTimeOffset at, string text) =>
    entities.Get<Reminders>(id).SetAsync(name, at, text));
app.MapDelete("/users/{id}/reminders/{name}", (string id, string name) => entities.Get<Reminders>(id).CancelAsync(name));

app.MapPost("/limits/{id}", async (string id) => Results.StatusCode(await entities.Get<Limiter>(id).TryEnterAsync() ? 204 : 429));

app.MapGet("/boards/{id}", (string id) => entities.Get<Leaderboard>(id).TopAsync());
app.MapPost("/boards/{id}", (string id, Score score) => entities.Get<Leaderboard>(id).SubmitAsync(score.Player, score.Points));

app.Run();
