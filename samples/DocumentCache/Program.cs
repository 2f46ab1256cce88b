// A cache in front of PostgreSQL, with each key on one instance and fenced writes. ../README.md has the commands.
using System.Text.Json;
using Divvy.Client.AspNetCore;
using Divvy.Client.Hosting;
using DocumentCache;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Npgsql;

var builder = WebApplication.CreateBuilder(args);
var connection = builder.Configuration.GetConnectionString("postgres")
    ?? throw new InvalidOperationException("Set ConnectionStrings__postgres to a database that has schema.sql.");
builder.Services.AddSingleton(_ => NpgsqlDataSource.Create(connection)).AddSingleton<DocumentTable>();
builder.Services.AddShardHost<CachedDocuments>("documents");
builder.Services.AddHealthChecks().AddShardHost(failureStatus: HealthStatus.Unhealthy);

var app = builder.Build();
var documents = app.MapGroup("/documents/{key:maxlength(256)}").RequireShard("key");

documents.MapGet("", async (string key, ShardContext shard, CachedDocuments cache) =>
    await cache.ReadAsync(shard, key) is { } body ? Results.Text(body, "application/json") : Results.NotFound());

documents.MapPut("", async (string key, JsonElement body, ShardContext shard, CachedDocuments cache) =>
    await cache.WriteAsync(shard, key, body.GetRawText())
        ? Results.NoContent()
        : Results.Problem("The shard has a new owner. Retry the request.", statusCode: 503));

app.MapHealthChecks("/health", new() { Predicate = _ => false });
app.MapHealthChecks("/ready");
app.Run();
