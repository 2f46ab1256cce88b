using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace Divvy.EntityFrameworkCore;

/// <summary>Converts the times for PostgreSQL's <c>timestamptz</c> columns, and for their arrays and ranges, to UTC.
/// Such a column stores no offset, and Npgsql rejects a time that has one.</summary>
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
            var properties = row.Properties.Concat(row.ComplexProperties.SelectMany(PropertiesOf))
                .Where(one => (row.State is EntityState.Added || one.IsModified) && IsWithZone(one));
            foreach (var property in properties)
                Convert(property);
        }
    }

    private static IEnumerable<PropertyEntry> PropertiesOf(ComplexPropertyEntry complex) =>
        complex.CurrentValue is null || complex.Metadata.ComplexType.IsMappedToJson()
            ? []
            : complex.Properties.Concat(complex.ComplexProperties.SelectMany(PropertiesOf));

    /// <summary>Looks for a value that the property's converter turns into the same instants in UTC. If there is none,
    /// the property stays as it is, and Npgsql rejects it.</summary>
    private static void Convert(PropertyEntry property)
    {
        var converter = property.Metadata.GetTypeMapping().Converter;
        var toColumn = converter?.ConvertToProvider ?? (value => value);
        var fromColumn = converter?.ConvertFromProvider ?? (value => value);
        var column = toColumn(property.CurrentValue);
        var times = TimeValues.In(column);
        if (!times.Exists(HasOffset))
            return;

        var instants = times.ConvertAll(ToUtc);
        var utc = fromColumn(TimeValues.Replace(column, ToUtc));
        // A converter may give an offset to each time that it reads.
        if (!IsExact(utc))
            utc = TimeValues.Replace(utc, ToUtc);
        if (!IsExact(utc))
            return;
        // Entity Framework ignores a value that equals the current one, as the same instant with another offset can.
        if (property.Metadata.GetValueComparer().Equals(property.CurrentValue, utc))
            property.CurrentValue = fromColumn(TimeValues.Replace(column, ToOtherInstant));
        property.CurrentValue = utc;

        bool IsExact(object? value)
        {
            var written = TimeValues.In(toColumn(value));
            return written.SequenceEqual(instants) && !written.Exists(HasOffset);
        }
    }

    private static bool HasOffset(object time) =>
        time is DateTime { Kind: DateTimeKind.Local } or DateTimeOffset { Offset.Ticks: not 0 };

    /// <summary>A <see cref="DateTime"/> without a kind is no instant, so it stays as it is.</summary>
    private static object ToUtc(object time) => time switch
    {
        DateTimeOffset withOffset => withOffset.ToUniversalTime(),
        DateTime { Kind: DateTimeKind.Local } local => (object)local.ToUniversalTime(),
        _ => time,
    };

    private static object ToOtherInstant(object time) => ToUtc(time) switch
    {
        DateTimeOffset utc => utc.AddDays(utc.Year > 1 ? -1 : 1),
        DateTime utc => (object)utc.AddDays(utc.Year > 1 ? -1 : 1),
        _ => time,
    };

    private static bool IsWithZone(PropertyEntry property) => property.Metadata.GetColumnType() is { } column
        && (column.StartsWith("tstz", StringComparison.OrdinalIgnoreCase)
            || column.StartsWith("timestamptz", StringComparison.OrdinalIgnoreCase)
            || (column.StartsWith("timestamp", StringComparison.OrdinalIgnoreCase)
                && column.Contains("with time zone", StringComparison.OrdinalIgnoreCase)));
}
