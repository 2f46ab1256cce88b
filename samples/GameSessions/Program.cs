// Games with a clock for each turn, which keeps running when their instance fails. ../README.md has the commands.
using Divvy.Client.AspNetCore;
using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using GameSessions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using OpenTelemetry;
using OpenTelemetry.Trace;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddShardHost<GameShards>("game").AddShardStore("game");
builder.Services.AddHealthChecks().AddShardHost(failureStatus: HealthStatus.Unhealthy);
if (builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"] is not null)
{
    builder.Services.AddOpenTelemetry()
        .WithTracing(traces => traces.AddSource("Divvy.*").AddAspNetCoreInstrumentation().AddHttpClientInstrumentation())
        .WithMetrics(metrics => metrics.AddMeter("Divvy.*"))
        .UseOtlpExporter();
}

var app = builder.Build();
var games = app.MapGroup("/games/{id}").RequireShard("id");

games.MapPut("", async (string id, Shard shard, GameShards shards, int turnSeconds = 30) => turnSeconds is < 1 or > 3600
    ? Results.BadRequest("turnSeconds must be 1 to 3600")
    : Results.Ok(await shards[shard.Id].ChangeAsync(id, game => game ?? Game.Begin(turnSeconds, DateTimeOffset.UtcNow))));

games.MapPut("/turns/{turn:min(1)}", async (string id, int turn, Shard shard, GameShards shards) =>
    await shards[shard.Id].ChangeAsync(id, game => game?.Move(turn, DateTimeOffset.UtcNow)) switch
    {
        null => Results.NotFound(),
        var game when game.Turn > turn => Results.Ok(game),
        var game => Results.Conflict(game),
    });

games.MapGet("", (string id, ShardStore store) => store.Get<Game>(id) is { } game ? Results.Ok(game) : Results.NotFound());

app.MapHealthChecks("/health", new() { Predicate = _ => false });
app.MapHealthChecks("/ready");
app.Run();
