// Totals by key of a Kinesis stream in PostgreSQL, each record counted once. ../README.md has the commands.
using Divvy.Streams.Hosting;
using Npgsql;
using StreamTotals;

var builder = Host.CreateApplicationBuilder(args);
var connection = builder.Configuration.GetConnectionString("postgres")
    ?? throw new InvalidOperationException("Set ConnectionStrings__postgres to a database that has schema.sql.");
builder.Services.AddSingleton(_ => NpgsqlDataSource.Create(connection));
builder.Services.AddStreamConsumer<TotalsProcessor>();
builder.Build().Run();
