namespace Divvy.Client.Calls.Json;

/// <summary>Tells the code that has just serialized a value that the value will be read in another form, although its
/// data is equal. Examples are a set that gets its member's comparer, a time that a converter reads in UTC, and an
/// ignored member that no constructor computes again.</summary>
/// <remarks>Code that keeps the value in memory must then read it again, so that a restart changes nothing.</remarks>
internal static class InexactWrite
{
    [ThreadStatic]
    private static bool wasSeen;

    /// <summary>Whether this thread has made such a write since <see cref="Reset"/>.</summary>
    public static bool WasSeen => wasSeen;

    public static void Reset() => wasSeen = false;

    public static void Note() => wasSeen = true;
}
