var builder = WebApplication.CreateBuilder(args);
builder.AddShardNode("bank").Services.AddEntity<Account>();
var app = builder.Build();

var accounts = app.MapGroup("/accounts/{id}").WithIdempotencyKeyAt<Account>("id");
accounts.MapGet("/", (string id, EntityClient entities) => entities.Get<Account>(id).BalanceAsync());
accounts.MapPost("/deposit", (string id, uint amount, EntityClient entities) =>
    entities.Get<Account>(id).DepositAsync(amount));
accounts.MapPost("/transfer", (string id, string to, uint amount, EntityClient entities) =>
    entities.Get<Account>(id).TransferAsync(to, amount));
app.Run();

public sealed class Account : Entity<long>
{
    public long Deposit(uint amount) => State += amount;

    public bool Transfer(string to, uint amount)
    {
        if (State < amount)
            return false;
        State -= amount;
        Send<Account>(to).Deposit(amount); // Stored with the debit, and applied exactly once.
        return true;
    }

    [ReadOnly]
    public long Balance() => State;
}
