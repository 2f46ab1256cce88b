using System.Globalization;
using Divvy.Entities;

namespace Divvy.Projections;

/// <summary>Finds the keys of other entities that a column of numbers or GUIDs takes for the same value.</summary>
internal static class KeySpellings
{
    private const int MaxDigits = 20;

    private static readonly string[] guidFormats = ["D", "N", "B", "P"];

    /// <summary>The other usual spellings of an entity's key.</summary>
    /// <param name="key">The entity's key.</param>
    /// <param name="stored">The key as its row has it.</param>
    public static IEnumerable<string> RivalsOf(string key, string stored) =>
        SpellingsOf(stored).Append(stored).Distinct().Where(spelling => spelling != key);

    /// <summary>The hash under which the version of a key is stored.</summary>
    public static long HashOf(string key) => new EntityChange<bool>(key, 0, false, false).Hash;

    public static FormatException SharedRow(string key, string rival) => new(
        $"The key '{key}' would share its row with the key '{rival}'. Spell all keys alike, or use a text column with"
            + " a binary collation as the table's key.");

    private static IEnumerable<string> SpellingsOf(string stored)
    {
        if (Guid.TryParse(stored, out var guid))
            return guidFormats.Select(guid.ToString).SelectMany(text => new[] { text, text.ToUpperInvariant() });
        if (!long.TryParse(stored, CultureInfo.InvariantCulture, out var number))
            return [];
        var formats = Enumerable.Range(1, MaxDigits).Select(digits => $"D{digits}");
        return formats.Select(format => number.ToString(format, CultureInfo.InvariantCulture)).Append($"+{stored}");
    }
}
