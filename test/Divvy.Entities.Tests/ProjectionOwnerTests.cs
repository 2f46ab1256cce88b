using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.Entities.Tests.Fixtures;
using Divvy.StorageFormats;
using Divvy.TestKit;
using Divvy.TestKit.Databases;
using Google.Protobuf;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>Several clusters and one table on a real PostgreSQL (D6), for each of the shipped targets.</summary>
[Trait("Category", "Slow")]
public abstract class ProjectionOwnerTests(Postgres postgres) : IClassFixture<Postgres>
{
    private const string Untouched = "a=1 own, b=1 own";

    private static TimeSpan ReportInterval => TimeSpan.FromSeconds(11);

    protected string Connection => postgres.Connection;

    [InstalledFact("initdb")]
    public async Task EmptyCopy_AlsoWithItsOwnEntities_ChangesNoRow_AndNamesTheRemedy()
    {
        await using var owner = await StartOwnerAsync();
        await using var copy = await StartAsync();

        await NoteAsync(copy, "a", "a", "c");

        (await RowsAsync()).ShouldBe(Untouched);
        copy.Log.Text.ShouldContain("its target holds the entities of another cluster");
        (await Should.ThrowAsync<EntityException>(copy.Clerk("c").WaitForProjectionsAsync())).Reason.ShouldContain("divvy entities adopt rows -n demo");
        await NoteAsync(owner, "b");
        (await RowsAsync()).ShouldBe("a=1 own, b=2 own");
    }

    [InstalledFact("initdb")]
    public async Task Import_OfAnOlderExport_WithAClockThatIsBehind_TakesOver_AndKeepsTheFormerClusterOut()
    {
        await using var former = await StartOwnerAsync();
        var values = await former.ExportAsync();
        await former.AdvanceAsync(TimeSpan.FromDays(400));
        await NoteAsync(former, "a", "lost");
        await using var next = await StartAsync();

        await next.ImportAsync(values);
        await next.SettleAsync();
        (await RowsAsync()).ShouldBe(Untouched);

        await NoteAsync(next, "b");
        await NoteAsync(former, "a");
        (await RowsAsync()).ShouldBe("a=1 own, b=2 own");
        former.Log.Text.ShouldContain("has taken over its target");
    }

    /// <summary>A node that joins a new cluster can reach its owners before it has a session there.</summary>
    [InstalledFact("initdb")]
    public async Task Claim_OfAnInstanceThatStillNamesTheFormerCluster_IsNotTakenForASuccessors()
    {
        await using var world = await StartOwnerAsync();
        var claim = await ReadClaimAsync(world);
        var stale = new ClaimRequest
        {
            Cluster = "former",
            ClusterName = claim.ClusterName,
            RecordsOwner = true,
            HasRows = true,
            Owner = claim.Owner,
            TargetVersion = claim.Version,
        };
        var transport = world.Cluster.OwnerOf(FillRecord.Key).Services.GetRequiredKeyedService<EntityTransport>(World.Space);

        var reply = await transport.SendAsync(FillRecord.Key, new() { Fill = new() { Projection = "rows", Claim = stale } }, default);

        reply.IsDone.ShouldBeFalse();
        (await ReadClaimAsync(world)).ShouldBe(claim);
    }

    [InstalledFact("initdb")]
    public async Task Tables_ThatAreEmptied_AreFilledAgain()
    {
        await using var world = await StartOwnerAsync();

        await postgres.AskAsync("""
            DO $$ BEGIN EXECUTE (SELECT 'TRUNCATE ' || string_agg(quote_ident(tablename), ', ') FROM pg_tables WHERE schemaname = 'public'); END $$
            """);
        await world.SettleAsync();

        (await RowsAsync()).ShouldBe("a=1, b=1");
    }

    [InstalledFact("initdb")]
    public async Task Copy_ThatStaysPaused_LeavesTheTableToItsOwner()
    {
        await using var owner = await StartOwnerAsync();
        await using var rehearsal = await StartAsync(isPaused: true);

        await rehearsal.ImportAsync(await owner.ExportAsync());
        await NoteAsync(rehearsal, "a");
        await NoteAsync(owner, "b");

        (await RowsAsync()).ShouldBe("a=1 own, b=2 own");
    }

    [InstalledFact("initdb")]
    public async Task Import_UnderAnotherClusterName_IsRejected()
    {
        await using var owner = await StartOwnerAsync();
        await using var laptop = await StartAsync("Shop/Laptop");

        await laptop.ImportAsync(await owner.ExportAsync());
        await NoteAsync(laptop, "a");

        (await RowsAsync()).ShouldBe(Untouched);
        laptop.Log.Text.ShouldContain("Shop/Laptop has a copy of its values");
    }

    [InstalledFact("initdb")]
    public async Task Import_IntoAClusterWithItsOwnTable_FillsThat()
    {
        List<StateEntry> values;
        await using (var owner = await StartOwnerAsync())
            values = await owner.ExportAsync();
        await CreateTablesAsync();
        await using var staging = await StartAsync("Shop/Staging");

        await staging.ImportAsync(values);
        await NoteAsync(staging, "a");

        (await RowsAsync()).ShouldBe("a=2, b=1");
    }

    [InstalledFact("initdb")]
    public async Task Table_OfAReleaseWithoutOwners_GoesOnlyToTheValuesThatHaveFilledIt()
    {
        var values = await ExportWithoutClaimAsync();
        await postgres.AskAsync(DeleteOwner);

        await using var next = await StartAsync();
        (await RowsAsync()).ShouldBe(Untouched);
        await next.ImportAsync(values);
        await NoteAsync(next, "a");

        (await RowsAsync()).ShouldBe("a=2 own, b=1 own");
    }

    [InstalledFact("initdb")]
    public async Task Table_OfAReleaseWithoutOwners_StaysWithItsValues_AfterARebuildBeforeTheFirstClaim()
    {
        var values = await ExportWithoutClaimAsync();
        await using var next = await StartAsync();
        await next.ImportAsync(values);

        // The table's former owner holds back the first claim until the rebuild has begun.
        await next.ClientFor("a").RebuildProjectionAsync("rows");
        await postgres.AskAsync(DeleteOwner);
        await NoteAsync(next, "a");

        (await RowsAsync()).ShouldBe("a=2 own, b=1 own");
    }

    [InstalledFact("initdb")]
    public async Task Table_OfAReleaseWithoutOwners_StaysWithItsValues_AfterThatReleaseHasDeletedTheRecordForARebuild()
    {
        var values = await ExportWithoutClaimAsync();
        await using var next = await StartAsync();
        await next.ImportAsync(values);
        await next.AdvanceAsync(ReportInterval);

        await next.WriteAsync(FillRecord.Key, FillRecord.NameOf("rows"), null);
        await postgres.AskAsync(DeleteOwner);
        await next.AdvanceAsync(ReportInterval);
        await NoteAsync(next, "a");

        (await RowsAsync()).ShouldBe("a=2 own, b=1 own");
    }

    [InstalledFact("initdb")]
    public async Task Rows_ThatSwapUniqueValues_BesideATrueDuplicate_Converge_AndKeepTheirChildren()
    {
        await CreateTablesAsync();
        await using var world = await StartAsync();
        await NoteAsync(world, "a", "b", "c", "d");
        await postgres.AskAsync("INSERT INTO remarks SELECT id FROM rows");

        foreach (var (key, name) in new[] { ("c", "d"), ("a", "b"), ("b", "a") })
        {
            await world.Clerk(key).NoteAsync(name);
            await world.SettleAsync();
        }

        (await postgres.AskAsync("SELECT string_agg(id || name, ' ' ORDER BY id) FROM rows JOIN remarks USING (id)")).ShouldBe("ab ba cc dd");
    }

    protected abstract string DeleteOwner { get; }

    protected abstract void Register(IServiceCollection services);

    private static async Task NoteAsync(World world, params string[] keys)
    {
        foreach (var key in keys)
            await world.Clerk(key).NoteAsync(key);
        await world.SettleAsync();
    }

    private static async Task<TargetClaim> ReadClaimAsync(World world)
    {
        var claims = await world.ValuesAsync(FillRecord.Key, ValueKind.Fill, TargetClaim.Type);
        return TargetClaim.Parser.ParseFrom(claims.Single().Value.Memory.Span);
    }

    private Task<string> RowsAsync() => postgres.AskAsync(
        "SELECT string_agg(concat_ws(' ', id || '=' || count, remark), ', ' ORDER BY id) FROM rows LEFT JOIN remarks USING (id)");

    private async Task CreateTablesAsync()
    {
        await using var db = new Context(new DbContextOptionsBuilder<Context>().UseNpgsql(Connection).Options);
        await postgres.AskAsync($"""
            DROP SCHEMA public CASCADE; CREATE SCHEMA public; {db.Database.GenerateCreateScript()}
            CREATE TABLE remarks (id text REFERENCES rows ON DELETE CASCADE, remark text DEFAULT 'own')
            """);
    }

    private async Task<List<StateEntry>> ExportWithoutClaimAsync()
    {
        List<StateEntry> values;
        await using (var owner = await StartOwnerAsync())
            values = await owner.ExportAsync();
        values.RemoveAll(one => one.Key.Key == FillRecord.Key);
        values.Add(new(new(FillRecord.Key, FillRecord.NameOf("rows")), new FillRecord { Build = 7, Cluster = "former" }.ToByteArray()));
        return values;
    }

    private async Task<World> StartOwnerAsync()
    {
        await CreateTablesAsync();
        var world = await StartAsync();
        // The other clusters begin at the same virtual time, and must not lose only because they are behind.
        world.Clock.SetBack(TimeSpan.FromDays(1));
        await NoteAsync(world, "a", "b");
        await postgres.AskAsync("INSERT INTO remarks SELECT id FROM rows");
        return world;
    }

    private async Task<World> StartAsync(string name = "Shop/Production", bool isPaused = false)
    {
        var world = await World.StartAsync(1, options => options.TurnTimeout = TimeSpan.FromSeconds(3), more: services =>
        {
            services.AddShardStore(World.Space, store => store.ClusterName = name);
            services.AddEntityClient(World.Space, entities => entities.IsPaused = isPaused);
            Register(services);
        });
        await world.SettleAsync();
        return world;
    }

    public sealed class WithNpgsql(Postgres postgres) : ProjectionOwnerTests(postgres)
    {
        protected override string DeleteOwner => "DELETE FROM divvy_projection_versions WHERE hash = 0";

        protected override void Register(IServiceCollection services) =>
            services.AddProjection<Clerk>("rows").ToPostgreSql("rows", (_, notes) => new { notes.Count, Name = notes[^1] }, Connection);
    }

    public sealed class WithEntityFramework(Postgres postgres) : ProjectionOwnerTests(postgres)
    {
        protected override string DeleteOwner => """DELETE FROM "DivvyProjectionVersions" WHERE "Hash" = 0""";

        protected override void Register(IServiceCollection services) => services
            .AddDbContext<Context>(db => db.UseNpgsql(Connection, npgsql => npgsql.EnableRetryOnFailure()))
            .AddProjection<Clerk>("rows").ToEntityFramework((Context db) => db.Set<Row>(), (row, notes) =>
            {
                row.Count = notes.Count;
                row.Name = notes[^1];
            });
    }

    public sealed class Row
    {
        public required string Id { get; init; }

        public int Count { get; set; }

        public string Name { get; set; } = "";
    }

    public sealed class Context(DbContextOptions<Context> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            var rows = modelBuilder.AddProjectionVersions().Entity<Row>().ToTable("rows");
            rows.Property(row => row.Id).HasColumnName("id");
            rows.Property(row => row.Count).HasColumnName("count");
            rows.Property(row => row.Name).HasColumnName("name").HasMaxLength(6);
            rows.HasIndex(row => row.Name).IsUnique();
        }
    }
}
