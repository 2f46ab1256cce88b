namespace Divvy.Packages.Tests;

/// <summary>The real tools that run an application's startup code, without any settings for a cluster.</summary>
[Trait("Category", "Slow")]
[Collection(nameof(PackageFeed))]
public sealed class DesignTimeTests(PackageFeed feed)
{
    private const string Project = """
        <Project Sdk="Microsoft.NET.Sdk.Web">
          <PropertyGroup><TargetFramework>net11.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings></PropertyGroup>
          <ItemGroup>
            <PackageReference Include="Divvy.Sdk;Divvy.PostgreSql;Divvy.Kinesis;Divvy.Gateway" Version="*-*" />
            <PackageReference Include="Microsoft.AspNetCore.OpenApi;Microsoft.Extensions.ApiDescription.Server" Version="11.0.*" />
            <PackageReference Include="Microsoft.EntityFrameworkCore.Design;Microsoft.EntityFrameworkCore.Sqlite" Version="11.0.*" />
          </ItemGroup>
        </Project>
        """;

    private const string Program = """
        using Divvy.Client.Routing;
        using Divvy.Gateway;
        using Divvy.Streams.Consuming;
        using Divvy.Streams.Hosting;
        using Microsoft.EntityFrameworkCore;

        var builder = WebApplication.CreateBuilder(args);
        builder.AddShardNode("shop");
        builder.Services.AddOpenApi().AddEntity<Order>().AddPostgreSqlShardStore("missing");
        builder.Services.AddShardRouter("other").AddShardGateway("third").AddStreamConsumer<Reader>();
        builder.Services.AddDivvyServer(server => server.Store.DataDirectory = "divvy-data");
        builder.Services.AddDbContext<Orders>(db => db.UseSqlite());
        var app = builder.Build();
        app.Services.GetRequiredService<EntityClient>();
        app.MapPost("/orders/{id}", (string id, EntityClient entities) => entities.Get<Order>(id).PlaceAsync()).WithIdempotencyKey();
        app.MapGet("/values/{id}", (string id, ShardStore store) => store.Get<int>(id)).RequireShard("id");
        app.Run();

        public class Order : Entity<int> { public void Place() => State++; }

        public class Reader : IRecordProcessor
        {
            public Task InitializeAsync(ShardStart start, CancellationToken token) => Task.CompletedTask;
            public Task ProcessAsync(ProcessorBatch batch, CancellationToken token) => Task.CompletedTask;
            public Task LeaseLostAsync(CancellationToken token) => Task.CompletedTask;
            public Task ShardEndedAsync(ICheckpointer checkpointer, CancellationToken token) => Task.CompletedTask;
            public Task ShutdownRequestedAsync(ICheckpointer checkpointer, CancellationToken token) => Task.CompletedTask;
        }

        public class Orders(DbContextOptions<Orders> options, EntityClient entities, ShardNode node) : DbContext(options)
        {
            public override string ToString() => $"{entities} {node}";
        }
        """;

    [Fact]
    public async Task OpenApiAndEntityFramework_StartNothing()
    {
        var directory = Directory.CreateDirectory(feed.Place("Designed")).FullName;
        await File.WriteAllTextAsync(Path.Combine(directory, "app.csproj"), Project);
        await File.WriteAllTextAsync(Path.Combine(directory, "Program.cs"), Program);
        await feed.RunAsync("dotnet", "tool", "install", "dotnet-ef", "--version", "11.0.*", "--tool-path", feed.Place("ef"));

        await feed.RunAsync("dotnet", "build", directory);
        await feed.RunAsync(feed.Place("ef/dotnet-ef"), "migrations", "add", "First", "--no-build", "--project", directory);

        var document = await File.ReadAllTextAsync(Path.Combine(directory, "obj/app.json"));
        document.ShouldContain("/orders/{id}");
        document.ShouldContain("Idempotency-Key");
        Directory.GetDirectories(directory, "divvy-data", SearchOption.AllDirectories).ShouldBeEmpty();
    }
}
