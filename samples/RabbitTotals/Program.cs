// Totals by customer of a RabbitMQ super stream, each message counted once. ../README.md has the commands.
using System.Net;
using RabbitMQ.Stream.Client;
using RabbitTotals;

var builder = WebApplication.CreateBuilder(args);
var broker = IPEndPoint.Parse(builder.Configuration["Broker"] ?? "127.0.0.1:5552");
builder.AddShardNode("totals");
builder.Services.AddSingleton(_ => new RabbitSource(new() { Endpoints = [broker] }, "orders"));
builder.Services.AddSourceToEntities<Totals, Message>(
    "orders",
    services => services.GetRequiredService<RabbitSource>(),
    keyOf: message => message.Properties.Subject ?? throw new FormatException("The message has no subject."),
    deliver: (totals, message) => totals.Add(message.Amount()));

var app = builder.Build();
app.MapPost("/orders/{customer}", async (string customer, long amount, RabbitSource source) =>
    await (await source.ConnectAsync()).PublishAsync("orders", [(customer, amount)]));
app.MapGet("/totals/{customer}", (string customer, EntityClient entities) =>
    entities.Get<Totals>(customer).ReadAsync());
app.MapGet("/partitions/{name}", (string name, EntityClient entities) =>
    entities.GetPartition("orders", name).GetStatusAsync());
app.Run();
