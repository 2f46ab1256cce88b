// Documents in PostgreSQL, cached by their owner and written with fencing. ../README.md has the commands.
using System.Text.Json;
using Divvy.Client.AspNetCore;
using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Microsoft.Extensions.Diagnostics.HealthChecks;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddShardStore("documents").AddPostgreSqlShardStore("postgres");
builder.Services.AddHealthChecks().AddShardHost(failureStatus: HealthStatus.Unhealthy);

var app = builder.Build();
var documents = app.MapGroup("/documents/{key:maxlength(256)}").RequireShard("key");

documents.MapGet("", async (string key, ShardStore store) =>
    await store.GetAsync<JsonElement?>(key) is { } body ? Results.Json(body) : Results.NotFound());

documents.MapPut("", async (string key, JsonElement body, ShardStore store) =>
{
    await store.SetAsync(key, body);
    return Results.NoContent();
});

app.MapHealthChecks("/health", new() { Predicate = _ => false });
app.MapHealthChecks("/ready");
app.Run();
