// The README's program with an entity, and the loads that suite.py starts in a node. It also builds against 16519ce7.
var builder = WebApplication.CreateBuilder(args);
builder.AddShardNode("game").Services.AddEntity<Player>().AddEntity<Account>().AddEntity<Alarm>();
Additions.Register(builder.Services);
var app = builder.Build();
app.MapPost("/players/{player}/score", (string player, EntityClient entities) => entities.Get<Player>(player).ScoreAsync());
app.MapPost("/players/{player}/keyed", (string player, EntityClient entities) => entities.Get<Player>(player).ScoreAsync()).WithIdempotencyKey();
Additions.Map(app);

app.MapPost("/transfers", Loads.TransferAsync);
app.MapPost("/deposits", () => Interlocked.Read(ref Account.Deposits));
app.MapPost("/timers", Loads.SetTimersAsync);
app.MapPost("/lateness", () => Alarm.Lateness.ToArray());
app.MapPost("/values", Loads.FillAsync);
app.MapPost("/size", Loads.StoreBytes);
app.MapPost("/heap", () => GC.GetTotalMemory(forceFullCollection: true));
app.Run();
