using System.Globalization;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Divvy.EntityFrameworkCore;

/// <summary>Finds placeholders for the values that rows pass to each other in a unique index of the model.</summary>
internal static class UniqueValues
{
    private const int RandomLetters = 8;

    /// <summary>A placeholder for each unique value that a modified row gives up.</summary>
    /// <param name="row">The row.</param>
    /// <param name="number">Differs for each row of a batch.</param>
    public static Dictionary<IProperty, object?> PlaceholdersOf(EntityEntry row, int number) => row.Properties
        .Where(one => one.IsModified && one.Metadata.GetContainingIndexes().Any(index => index.IsUnique))
        .ToDictionary(one => one.Metadata, one => PlaceholderOf(one.Metadata, one.OriginalValue, number));

    private static object? PlaceholderOf(IProperty property, object? value, int number) => value switch
    {
        _ when property.IsNullable => null,
        _ when property.IsForeignKey() => value,
        string text => WithRandomPrefix(text, property.GetMaxLength()),
        Guid => Guid.NewGuid(),
        short => (short)(short.MaxValue - number),
        int or long or decimal or double =>
            Convert.ChangeType(int.MaxValue - number, property.ClrType, CultureInfo.InvariantCulture),
        DateOnly => DateOnly.MaxValue.AddDays(-1 - number),
        DateTime time => DateTime.SpecifyKind(DateTime.MaxValue.Date.AddDays(-1 - number), time.Kind),
        DateTimeOffset => DateTimeOffset.MaxValue.AddDays(-1 - number),
        _ => value,
    };

    private static string WithRandomPrefix(string text, int? maxLength)
    {
        var longer = string.Concat(Guid.NewGuid().ToString("N").AsSpan(0, RandomLetters), text);
        return maxLength > 0 && longer.Length > maxLength ? longer[..maxLength.Value] : longer;
    }
}
