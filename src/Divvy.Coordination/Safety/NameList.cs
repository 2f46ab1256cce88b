namespace Divvy.Coordination.Safety;

/// <summary>Lists names in a message, which stays short in a large cluster.</summary>
internal static class NameList
{
    private const int MaxListed = 10;

    public static string Of(IReadOnlyCollection<string> names) =>
        string.Join(", ", names.Order(StringComparer.Ordinal).Take(MaxListed))
        + (names.Count > MaxListed ? $" and {names.Count - MaxListed} more" : "");
}
