// Totals by customer of a Kafka topic, each record counted once. ../README.md has the commands.
// It has run against librdkafka's mock cluster, but not against Apache Kafka.
using Confluent.Kafka;
using KafkaTotals;

var builder = WebApplication.CreateBuilder(args);
using var mock = builder.Configuration["Brokers"] is null ? new MockCluster() : null;
var brokers = builder.Configuration["Brokers"] ?? mock!.Brokers;
builder.AddShardNode("totals").Services.AddKafkaTotals(brokers);

var app = builder.Build();
app.MapGet("/brokers", () => brokers);
app.MapPost("/orders/{customer}", async (string customer, long amount, IProducer<string?, byte[]?> producer) =>
    (await producer.ProduceAsync(
        "orders", new() { Key = customer, Value = Serializers.Int64.Serialize(amount, default) })).Status);
app.MapGet("/totals/{customer}", (string customer, EntityClient entities) =>
    entities.Get<Totals>(customer).ReadAsync());
app.MapGet("/partitions/{name}", (string name, EntityClient entities) =>
    entities.GetPartition("orders", name).GetStatusAsync());
app.Run();
