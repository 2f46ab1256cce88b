// An application in which every kind of work can end the process. DeadlyWorkTests runs it.
using Divvy.Deadly;

const string Space = "deadly";

var builder = WebApplication.CreateSlimBuilder(args);
var bugs = new Bugs(builder.Configuration["Bugs"]!);
if (builder.Configuration["Divvy:Servers"] is null)
    builder.AddShardNode<Shards>(Space);
else
    builder.Services.AddShardHost<Shards>(Space).AddShardRouter(Space);
builder.Services.AddSingleton(bugs).AddEntity<Worker>().AddEffect<Outside>().AddShardCallHandler<Shards>().AddShardCalls(Space);
builder.Services.AddProjection<Worker>("copy").To(_ => new Copy(bugs));
builder.Services.AddSourceToEntities<Worker, string>("log", _ => new Log(bugs), keyOf: bugs.Pass, deliver: (worker, _) => worker.Count());

var app = builder.Build();
app.MapPost("/start/{kind}/{key}", (string kind, string key, EntityClient entities) => entities.Get<Worker>(key).StartAsync(kind));
app.MapPost("/start/call/{key}", (string key, EntityClient entities) => entities.Get<Worker>(key).WorkAsync());
app.MapPost("/start/typed/{key}", (string key, ShardCaller shards) => shards.CallAsync<string, string>(key, key));
app.MapPost("/start/http/{key}", (string key) => bugs.Pass(key)).RequireShard("key");
app.Run();
