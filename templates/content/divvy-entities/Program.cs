using DivvyEntities;

// All files under the content root are watched, so keep it out of the working directory, which holds the node's data.
var builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
builder.AddShardNode("bank");
builder.Services.AddEntity<Account>();

var app = builder.Build();

// Any replica takes a request. With an Idempotency-Key header, a client can safely repeat it.
// Each endpoint here makes one call, to the account in its route. For one that makes others, call WithIdempotencyKey() on it.
var accounts = app.MapGroup("/accounts/{id}").WithIdempotencyKeyAt<Account>("id");
accounts.MapGet("/", (string id, EntityClient entities) => entities.Get<Account>(id).BalanceAsync());
accounts.MapPost("/deposit", (string id, decimal amount, EntityClient entities) =>
    entities.Get<Account>(id).DepositAsync(amount));
accounts.MapPost("/transfer", (string id, string to, decimal amount, EntityClient entities) =>
    entities.Get<Account>(id).TransferAsync(to, amount));
accounts.MapPut("/monthly", (string id, string to, decimal amount, EntityClient entities) =>
    entities.Get<Account>(id).PayMonthlyAsync(to, amount));

app.MapShardProbes();

app.Run();
