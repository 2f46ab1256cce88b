// Totals by key of a Kinesis stream, each record counted once. ../README.md has the commands.
var builder = WebApplication.CreateBuilder(args);
builder.AddShardNode("totals");
builder.Services.AddEntity<Totals>().AddStreamToEntities<Totals>((totals, record) => totals.Add(record.Data.Length));

var app = builder.Build();
app.MapGet("/totals/{key}", (string key, EntityClient entities) => entities.Get<Totals>(key).ReadAsync());
app.MapGet("/records", async (EntityClient entities) =>
{
    var records = 0L;
    await foreach (var key in entities.ListAsync<Totals>())
        records += (await entities.Get<Totals>(key).ReadAsync()).Records;
    return records;
});
app.Run();

public sealed class Totals : Entity<Sum>
{
    public void Add(int bytes) => State = new(State.Records + 1, State.Bytes + bytes);

    [ReadOnly]
    public Sum Read() => State;
}

public readonly record struct Sum(long Records, long Bytes);
