using System.Globalization;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Divvy.EntityFrameworkCore;

/// <summary>Finds placeholders for the values that rows pass to each other in a unique index of the model.</summary>
internal static class UniqueValues
{
    private const int RandomLetters = 8;

    /// <summary>The properties whose unique values a modified or deleted row gives up.</summary>
    public static IEnumerable<IProperty> GivenUpBy(EntityEntry row) =>
        from one in row.Properties
        where row.State is EntityState.Deleted ? IsReplaceable(one.Metadata) : one.IsModified
        where one.Metadata.GetContainingIndexes().Any(index => index.IsUnique)
        select one.Metadata;

    /// <summary>Returns a value that no row is likely to have, or the same value if its type has none.</summary>
    /// <param name="property">The property.</param>
    /// <param name="value">Its stored value.</param>
    /// <param name="number">Differs for each placeholder of a batch.</param>
    public static object? PlaceholderOf(IProperty property, object? value, int number) => value switch
    {
        _ when property.IsNullable => null,
        _ when property.IsForeignKey() => value,
        _ => UnusedLike(value, property, number) ?? ConvertedLike(value, property, number) ?? value,
    };

    /// <summary>Null: the type has no converter, or that rejects the placeholder.</summary>
    private static object? ConvertedLike(object? value, IProperty property, int number)
    {
        if (property.GetTypeMapping().Converter is not { } converter)
            return null;
        try
        {
            var unused = UnusedLike(converter.ConvertToProvider(value), property, number);
            return unused is null ? null : converter.ConvertFromProvider(unused);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return null;
        }
    }

    private static object? UnusedLike(object? value, IProperty property, int number) => value switch
    {
        string text => WithRandomPrefix(text, property.GetMaxLength()),
        Guid => Guid.NewGuid(),
        short => (short)(short.MaxValue - number),
        int or long or decimal or double =>
            Convert.ChangeType(int.MaxValue - number, value.GetType(), CultureInfo.InvariantCulture),
        TimeOnly => new TimeOnly(23, 59, 59).Add(TimeSpan.FromSeconds(-number)),
        TimeSpan => new TimeSpan(23, 59, 59) - TimeSpan.FromSeconds(number),
        DateOnly => DateOnly.MaxValue.AddDays(-1 - number),
        DateTime time => DateTime.SpecifyKind(DateTime.MaxValue.Date.AddDays(-1 - number), time.Kind),
        DateTimeOffset => DateTimeOffset.MaxValue.AddDays(-1 - number),
        _ => null,
    };

    /// <summary>A child must keep its parent, to be loaded and deleted.</summary>
    private static bool IsReplaceable(IProperty property) =>
        !property.IsForeignKey() && property.GetAfterSaveBehavior() == PropertySaveBehavior.Save;

    private static string WithRandomPrefix(string text, int? maxLength)
    {
        var longer = string.Concat(Guid.NewGuid().ToString("N").AsSpan(0, RandomLetters), text);
        return maxLength > 0 && longer.Length > maxLength ? longer[..maxLength.Value] : longer;
    }
}
