namespace Divvy.Records;

/// <summary>The values that Divvy keeps beside the application's: timers, messages and stored replies.</summary>
internal static class Bookkeeping
{
    /// <summary>Begins their names, which are <c>~divvy/TYPE/KIND/REST</c>. A <c>ShardStore</c> neither lists
    /// nor changes them.</summary>
    public const string Prefix = "~divvy/";

    /// <summary>Begins the names of the pages of collections.</summary>
    public const string PagePrefix = $"{Prefix}/page:";

    /// <summary><see cref="IsWork"/> as a regular expression, for the index of an engine. Databases have stored it.
    /// </summary>
    public const string WorkPattern = "^~divvy/[^/]*/(out/|effect:|parked/|bundle:$)";

    /// <summary>Whether a name is reserved. Only the kinds that entities use are, because an application can have
    /// stored other names with the prefix before entities existed.</summary>
    public static bool Includes(string name)
    {
        if (!name.StartsWith(Prefix, StringComparison.Ordinal))
            return false;
        var path = name.AsSpan(Prefix.Length);
        Span<Range> parts = stackalloc Range[3];
        var count = path.Split(parts, '/');
        var kind = path[parts[1]];
        return count == parts.Length
            ? IsKind(kind)
            : count == 2 && kind.IndexOf(':') is > 0 and var colon && HasColon(kind[..colon]);
    }

    /// <summary>Whether a colon follows the kind, and the rest has no slash. A version that lacks these kinds would
    /// take a due value with a third slash for a timer, and fire it without end. It leaves these alone.</summary>
    public static bool HasColon(ReadOnlySpan<char> kind) => kind
        is "effect" or "change" or "fill" or "items" or "page" or "trash" or "bundle" or "erase" or "idle"
        or "source" or "part" or "incarnation" or "cleanup";

    /// <summary>Whether a value is a page of a collection. It is not loaded with its key, but only when it is used.
    /// </summary>
    public static bool IsPage(string name) =>
        name.StartsWith(PagePrefix, StringComparison.Ordinal) && name.IndexOf('/', PagePrefix.Length) < 0;

    /// <summary>Whether a value holds what the application stores, and not what Divvy needs to run it.</summary>
    public static bool IsData(string name) =>
        !Includes(name) || IsPage(name) || name.Contains("/items:", StringComparison.Ordinal);

    /// <summary>Whether a value is unfinished work that operators count (<see cref="WorkItem"/>).</summary>
    public static bool IsWork(string name)
    {
        var end = name.StartsWith(Prefix, StringComparison.Ordinal) ? name.IndexOf('/', Prefix.Length) : -1;
        if (end < 0)
            return false;
        var kind = name.AsSpan(end + 1);
        return kind.StartsWith("out/") || kind.StartsWith("effect:") || kind.StartsWith("parked/") || kind is "bundle:";
    }

    private static bool IsKind(ReadOnlySpan<char> kind) => kind
        is "slot" or "reply" or "once" or "timer" or "out" or "from" or "parked" or "retry" or "event" or "last"
        or "request" or "step" or "body" or "run" or "draft";
}
