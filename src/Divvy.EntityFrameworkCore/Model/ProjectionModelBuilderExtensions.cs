using Divvy.EntityFrameworkCore;

namespace Microsoft.EntityFrameworkCore;

/// <summary>Extension methods that prepare a model for projections.</summary>
public static class ProjectionModelBuilderExtensions
{
    private const int MaxNameLength = 300;

    /// <summary>Adds the table in which projections record the versions of their rows. Call it in
    /// <c>OnModelCreating</c>, and add a migration.</summary>
    /// <param name="modelBuilder">The model.</param>
    /// <param name="table">The table's name.</param>
    public static ModelBuilder AddProjectionVersions(
        this ModelBuilder modelBuilder, string table = "DivvyProjectionVersions")
    {
        ArgumentNullException.ThrowIfNull(modelBuilder);
        var versions = modelBuilder.Entity<ProjectionVersion>().ToTable(table);
        versions.HasKey(one => new { one.Projection, one.Hash, one.Digest });
        versions.Property(one => one.Projection).HasMaxLength(MaxNameLength);
        versions.Property(one => one.Version).IsConcurrencyToken();
        return modelBuilder;
    }
}
