using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace Divvy.EntityFrameworkCore;

/// <summary>Converts the times for PostgreSQL's <c>timestamptz</c> columns to UTC. Such a column stores no offset, and
/// Npgsql rejects a time that has one.</summary>
internal static class UtcTimes
{
    public static void Apply(DbContext context)
    {
        if (context.Database.ProviderName is not "Npgsql.EntityFrameworkCore.PostgreSQL")
            return;
        var written = context.ChangeTracker.Entries()
            .Where(row => row.State is EntityState.Added or EntityState.Modified && !row.Metadata.IsMappedToJson());
        foreach (var row in written.ToList())
        {
            foreach (var property in row.Properties.Concat(row.ComplexProperties.SelectMany(PropertiesOf)))
                Convert(property);
        }
    }

    private static IEnumerable<PropertyEntry> PropertiesOf(ComplexPropertyEntry complex) =>
        complex.CurrentValue is null || complex.Metadata.ComplexType.IsMappedToJson()
            ? []
            : complex.Properties.Concat(complex.ComplexProperties.SelectMany(PropertiesOf));

    private static void Convert(PropertyEntry property)
    {
        if (property.Metadata.GetValueConverter() is not null || !IsWithZone(property.Metadata.GetColumnType()))
            return;
        switch (property.CurrentValue)
        {
            case DateTimeOffset time when time.Offset != TimeSpan.Zero:
                property.CurrentValue = time.ToUniversalTime();
                break;
            case DateTimeOffset[] times:
                property.CurrentValue = Array.ConvertAll(times, time => time.ToUniversalTime());
                break;
            case List<DateTimeOffset> times:
                property.CurrentValue = times.ConvertAll(time => time.ToUniversalTime());
                break;
            case DateTimeOffset?[] times:
                property.CurrentValue = Array.ConvertAll(times, time => time?.ToUniversalTime());
                break;
            case List<DateTimeOffset?> times:
                property.CurrentValue = times.ConvertAll(time => time?.ToUniversalTime());
                break;
        }
    }

    private static bool IsWithZone(string? column) => column is not null
        && column.StartsWith("timestamp", StringComparison.OrdinalIgnoreCase)
        && (column.Contains("with time zone", StringComparison.OrdinalIgnoreCase)
            || column.StartsWith("timestamptz", StringComparison.OrdinalIgnoreCase));
}
