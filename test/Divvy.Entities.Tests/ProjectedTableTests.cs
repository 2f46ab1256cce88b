using Divvy.Entities.Tests.Fixtures;
using Divvy.TestKit;
using Divvy.TestKit.Databases;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>The projections for Npgsql and for Entity Framework Core, on a real PostgreSQL.</summary>
[Trait("Category", "Slow")]
public sealed class ProjectedTableTests(Postgres postgres) : IClassFixture<Postgres>
{
    private const string Rows = "SELECT string_agg(id || '=' || count || notes::text, ' ' ORDER BY id) FROM rows";

    public enum Size
    {
        Small,
        Large,
    }

    [InstalledFact("initdb")]
    public Task Npgsql_ThroughAnOutageAndALateWriter_EqualsTheStates() => CheckAsync(services => services
        .AddProjection<Clerk>("rows").ToPostgreSql("rows", (_, notes) => new { notes.Count, Notes = notes }, postgres.Connection));

    [InstalledFact("initdb")]
    public Task EntityFramework_ThroughAnOutageAndALateWriter_EqualsTheStates() => CheckAsync(services => services
        .AddDbContext<RowContext>(db => db.UseNpgsql(postgres.Connection))
        .AddProjection<Clerk>("rows").ToEntityFramework((RowContext db) => db.Set<Row>(), (row, notes) =>
        {
            row.Count = notes.Count;
            row.Notes = notes;
        }));

    [InstalledFact("initdb")]
    public async Task Npgsql_ConvertsEachValueToItsColumn_AndNamesAMissingOne()
    {
        await postgres.AskAsync("""
            CREATE SCHEMA "My Shop"; CREATE TYPE size AS ENUM ('Small', 'Large');
            CREATE TABLE "My Shop"."Order" ("Key" uuid PRIMARY KEY, size size, placed_at timestamptz, "Details" jsonb, hash bytea, note text DEFAULT 'own')
            """);
        await using var world = await World.StartAsync(1, more: services => services.AddProjection<Clerk>("rows").ToPostgreSql(
            "\"My Shop\".\"Order\"",
            (_, notes) => new { Size = Size.Large, PlacedAt = DateTimeOffset.UnixEpoch, Details = new { First = notes[0] }, Hash = new byte[] { 1, 255 }, Total = 1.50m },
            postgres.Connection,
            keyColumn: "Key"));
        var key = Guid.NewGuid().ToString();

        await world.Clerk(key).NoteAsync("'; --");
        await world.Cluster.WaitForEntitiesAsync();
        world.Log.Text.ShouldContain("has no column for Total");
        await postgres.AskAsync("""ALTER TABLE "My Shop"."Order" ADD total numeric""");
        await world.AdvanceAsync(TimeSpan.FromMinutes(1));

        (await postgres.AskAsync("""SELECT "Key", size, extract(year FROM placed_at AT TIME ZONE 'UTC'), "Details" ->> 'First', note, total, hash FROM "My Shop"."Order" """))
            .ShouldBe($"{key}|Large|1970|'; --|own|1.50|\\x01ff");
    }

    [InstalledFact("initdb")]
    public async Task TwoProjections_IntoOneTable_KeepEachOthersRows()
    {
        await postgres.AskAsync("CREATE TABLE parties (id text PRIMARY KEY, kind text)");
        await using var world = await World.StartAsync(1, more: services => services
            .AddProjection<Clerk>("clerks").ToPostgreSql("parties", (_, _) => new { Kind = "clerk" }, postgres.Connection)
            .AddProjection<Account>("accounts").ToPostgreSql("parties", (_, _) => new { Kind = "account" }, postgres.Connection));
        await world.Clerk("a").NoteAsync("x");
        await world.ClientFor("b").Get<Account>("b").DepositAsync(1);
        await world.Cluster.WaitForEntitiesAsync();

        await world.ClientFor("a").RebuildProjectionAsync("clerks");
        await world.AdvanceAsync(TimeSpan.FromSeconds(10));

        (await postgres.AskAsync("SELECT string_agg(id || kind, ' ' ORDER BY id) FROM parties")).ShouldBe("aclerk baccount");
    }

    [Fact]
    public void EntityFramework_WithoutTheTableOfVersions_IsRejectedAtTheStart()
    {
        var services = new ServiceCollection().AddDbContext<BareContext>(db => db.UseSqlite("Data Source=:memory:"));
        var projection = services.AddProjection<Clerk>("rows", World.Space);
        projection.ToEntityFramework((BareContext db) => db.Set<Row>(), (_, _) => { });
        using var provider = services.BuildServiceProvider();

        Should.Throw<InvalidOperationException>(() => ((ProjectionBuilder)projection).Build(provider))
            .Message.ShouldContain("AddProjectionVersions() in OnModelCreating of BareContext");
    }

    private async Task CheckAsync(Action<IServiceCollection> register)
    {
        await postgres.AskAsync("DROP TABLE IF EXISTS rows, divvy_projection_versions, \"DivvyProjectionVersions\"");
        await using (var db = new RowContext(new DbContextOptionsBuilder<RowContext>().UseNpgsql(postgres.Connection).Options))
            await postgres.AskAsync(db.Database.GenerateCreateScript());
        await using var world = await World.StartAsync(2, more: register);
        foreach (var key in new[] { "a", "b", "c" })
            await world.Clerk(key).NoteAsync("x");
        await world.Cluster.WaitForEntitiesAsync();
        (await postgres.AskAsync(Rows)).ShouldBe("a=1{x} b=1{x} c=1{x}");

        await postgres.StopAsync(isCrash: true);
        await world.Clerk("a").NoteAsync("y");
        await world.Clerk("b").ClearAsync();
        await world.Cluster.WaitForEntitiesAsync();
        await postgres.StartAsync();
        await world.AdvanceAsync(TimeSpan.FromMinutes(1), times: 3);
        await WriteAsync(world, version: 1, "a", "b");
        (await postgres.AskAsync(Rows)).ShouldBe("a=2{x,y} c=1{x}");

        await WriteAsync(world, version: 1, "orphan");
        await postgres.AskAsync("DELETE FROM rows WHERE id = 'c'");
        await world.ClientFor("a").RebuildProjectionAsync("rows");
        // An instance that has not written since the outage first finds its connection broken.
        await world.AdvanceAsync(TimeSpan.FromSeconds(10), times: 3);
        (await postgres.AskAsync(Rows)).ShouldBe("a=2{x,y} c=1{x}");
    }

    /// <summary>Writes as a former owner would.</summary>
    private static async Task WriteAsync(World world, long version, params string[] keys)
    {
        // The connections of another instance may still be those from before the outage.
        var services = world.Cluster.OwnerOf("a").Services;
        await using var scope = services.CreateAsyncScope();
        var target = services.GetRequiredKeyedService<ProjectionBuilder>(World.Space).Build(services).Create(scope.ServiceProvider);
        await ((IProjection<List<string>>)target).ApplyAsync([.. keys.Select(key => new EntityChange<List<string>>(key, version, ["late"], false))], default);
    }

    public sealed class Row
    {
        public required string Id { get; init; }

        public int Count { get; set; }

        public List<string> Notes { get; set; } = [];
    }

    public sealed class RowContext(DbContextOptions<RowContext> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            var rows = modelBuilder.AddProjectionVersions().Entity<Row>().ToTable("rows");
            rows.HasQueryFilter(row => row.Count < 0);
            rows.Property(row => row.Id).HasColumnName("id");
            rows.Property(row => row.Count).HasColumnName("count");
            rows.Property(row => row.Notes).HasColumnName("notes");
        }
    }

    public sealed class BareContext(DbContextOptions<BareContext> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.Entity<Row>();
    }
}
