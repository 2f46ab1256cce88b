var builder = WebApplication.CreateBuilder(args);
builder.AddShardNode("game");
var app = builder.Build();
app.MapPost("/players/{player}/score", async (string player, ShardStore store) =>
    await store.UpdateAsync<long>(player, score => score + 1)).RequireShard("player");
app.Run();
