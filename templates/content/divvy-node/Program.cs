using System.Reflection;

// All files under the content root are watched, so keep it out of the working directory, which holds the node's data.
var builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
builder.AddShardNode("game");

var app = builder.Build();

// These run on the owner of the player's shard, whichever replica is called.
var players = app.MapGroup("/players/{player}").RequireShard("player");
players.MapPut("/badges/{badge}", (string player, string badge, ShardStore store) =>
    store.SetAsync(new StateKey(player, badge), true));
players.MapGet("/badges", (string player, ShardStore store) => store.List(player).Select(badge => badge.Name));

app.MapGet("/version", () => Assembly.GetExecutingAssembly().GetName().Version?.ToString(3));
app.MapShardProbes();

app.Run();
