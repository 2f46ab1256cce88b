using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;

namespace Shop;

/// <summary>The database of the admin pages. A projection keeps it up to date.</summary>
public sealed class AdminContext(DbContextOptions<AdminContext> options) : DbContext(options)
{
    public DbSet<OrderRow> Orders => Set<OrderRow>();

    /// <summary>A real application has migrations instead.</summary>
    public static async Task CreateAsync(IServiceProvider services)
    {
        await using var scope = services.CreateAsyncScope();
        var database = scope.ServiceProvider.GetRequiredService<AdminContext>().Database;
        var file = new SqliteConnectionStringBuilder(database.GetConnectionString()).DataSource;
        Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(file))!);
        // Several instances may start together.
        await database.ExecuteSqlRawAsync(database.GenerateCreateScript().Replace("CREATE TABLE", "CREATE TABLE IF NOT EXISTS"));
    }

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddProjectionVersions();
}

public sealed class OrderRow
{
    public required string Id { get; init; }

    public required string Customer { get; set; }

    public OrderStatus Status { get; set; }

    public int Cents { get; set; }
}
