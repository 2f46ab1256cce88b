using DivvyService;

var builder = WebApplication.CreateBuilder(args);

// The first launch profile sets this section, so the application hosts its own server. In production, servers run separately
// ('divvy server'), and "Divvy:Servers" lists them.
if (builder.Configuration.GetSection("Divvy:Server").Exists())
    builder.Services.AddDivvyServer();
builder.Services.AddShardHost<CounterShards>("counters");

var app = builder.Build();

// Runs on the owner of the counter's shard, whichever instance is called.
app.MapPost("/counters/{counter}", (string counter, Shard shard, CounterShards shards) =>
    shards.Increment(shard.Id, counter)).RequireShard("counter");
app.MapShardProbes();

app.Run();
