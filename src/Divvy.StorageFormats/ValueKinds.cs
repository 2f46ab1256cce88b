namespace Divvy.StorageFormats;

/// <summary>Converts between a <see cref="ValueKind"/> and its word in the name of a stored value.</summary>
internal static class ValueKinds
{
    private static readonly Dictionary<string, ValueKind>.AlternateLookup<ReadOnlySpan<char>> byWord = Enum
        .GetValues<ValueKind>().ToDictionary(WordOf, StringComparer.Ordinal).GetAlternateLookup<ReadOnlySpan<char>>();

    /// <summary>The word with the separator that follows it.</summary>
    /// <remarks>A new kind must end with a colon, and have no slash in its rest. Version 0.2.0 would take a due value
    /// with a third slash for a timer, and fire it without end.</remarks>
    public static string WordOf(ValueKind kind) => kind switch
    {
        ValueKind.Application => "",
        ValueKind.Slot => "slot/",
        ValueKind.Reply => "reply/",
        ValueKind.Once => "once/",
        ValueKind.Timer => "timer/",
        ValueKind.Outbox => "out/",
        ValueKind.Mark => "from/",
        ValueKind.Parked => "parked/",
        ValueKind.Retry => "retry/",
        ValueKind.Event => "event/",
        ValueKind.Last => "last/",
        ValueKind.Run => "run/",
        ValueKind.Draft => "draft/",
        ValueKind.Request => "request/",
        ValueKind.Step => "step/",
        ValueKind.Body => "body/",
        ValueKind.Effect => "effect:",
        ValueKind.Change => "change:",
        ValueKind.Fill => "fill:",
        ValueKind.Items => "items:",
        ValueKind.Trash => "trash:",
        ValueKind.Bundle => "bundle:",
        ValueKind.Erase => "erase:",
        ValueKind.Idle => "idle:",
        ValueKind.Source => "source:",
        ValueKind.Part => "part:",
        ValueKind.Incarnation => "incarnation:",
        ValueKind.Cleanup => "cleanup:",
        ValueKind.Page => "page:",
        ValueKind.Begun => "begun:",
        ValueKind.KeyReceipt => "page:~",
        _ => throw new ArgumentOutOfRangeException(nameof(kind)),
    };

    /// <summary>An unknown word belongs to the application, which can have used the prefix before entities existed.
    /// </summary>
    public static ValueKind Of(string name)
    {
        if (!name.StartsWith(Bookkeeping.Prefix, StringComparison.Ordinal))
            return ValueKind.Application;
        if (Bookkeeping.IsKeyReceipt(name))
            return ValueKind.KeyReceipt;
        var typeEnd = name.IndexOf('/', Bookkeeping.Prefix.Length);
        if (typeEnd < 0)
            return ValueKind.Application;
        var path = name.AsSpan(typeEnd + 1);
        var slash = path.IndexOf('/');
        var wordEnd = slash >= 0 ? slash : path.IndexOf(':');
        return byWord.TryGetValue(path[..(wordEnd + 1)], out var kind) ? kind : ValueKind.Application;
    }

    /// <summary>Whether it holds what the application stores, and not what Divvy needs to run it.</summary>
    public static bool IsData(this ValueKind kind) =>
        kind is ValueKind.Application or ValueKind.Items or ValueKind.Page;
}
