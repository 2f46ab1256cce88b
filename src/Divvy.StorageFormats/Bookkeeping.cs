namespace Divvy.StorageFormats;

/// <summary>The values that Divvy keeps beside the application's: timers, messages and stored replies.</summary>
internal static class Bookkeeping
{
    /// <summary>Begins their names, which are <c>~divvy/TYPE/KIND/REST</c>. A <c>ShardStore</c> neither lists
    /// nor changes them.</summary>
    public const string Prefix = "~divvy/";

    /// <summary>Begins the names of the pages of collections.</summary>
    public const string PagePrefix = $"{Prefix}/page:";

    /// <summary>Begins the names of the receipts of idempotency keys. Earlier versions take those for pages, so they
    /// store them in the same rows, and do not load them with their key.</summary>
    public const string KeyReceiptPrefix = $"{PagePrefix}~";

    /// <summary>Ends the name of the value that an entity needs to read those receipts.</summary>
    public const string KeySecret = "~secret";

    /// <summary><see cref="IsWork"/> as a regular expression, for the index of an engine. Databases have stored it.
    /// </summary>
    public const string WorkPattern = "^~divvy/[^/]*/(out/|effect:|parked/|bundle:$)";

    /// <summary>Whether a name is reserved.</summary>
    public static bool Includes(string name) => ValueKinds.Of(name) != ValueKind.Application;

    /// <summary>Whether a value is not loaded with its key, but only when it is used.</summary>
    public static bool IsLoadedAlone(string name) =>
        name.StartsWith(PagePrefix, StringComparison.Ordinal) && name.IndexOf('/', PagePrefix.Length) < 0;

    /// <summary>Whether a value is a page of a collection.</summary>
    public static bool IsPage(string name) => IsLoadedAlone(name) && !IsKeyReceipt(name);

    public static bool IsKeyReceipt(string name) => name.StartsWith(KeyReceiptPrefix, StringComparison.Ordinal);

    /// <summary>Whether a value counts towards the limit of idempotency keys, and not towards that of values.</summary>
    public static bool IsOfKeys(string name) => IsKeyReceipt(name)
        || (name.EndsWith($"/{KeySecret}", StringComparison.Ordinal) && ValueKinds.Of(name) == ValueKind.Once);

    /// <summary>Whether a value is unfinished work that operators count (<see cref="WorkItem"/>).</summary>
    public static bool IsWork(string name)
    {
        var end = name.StartsWith(Prefix, StringComparison.Ordinal) ? name.IndexOf('/', Prefix.Length) : -1;
        if (end < 0)
            return false;
        var kind = name.AsSpan(end + 1);
        return kind.StartsWith("out/") || kind.StartsWith("effect:") || kind.StartsWith("parked/") || kind is "bundle:";
    }
}
