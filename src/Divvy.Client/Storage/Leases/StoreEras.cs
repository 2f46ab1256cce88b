namespace Divvy.Client.Storage.Leases;

/// <summary>The eras of values that are not in a database (D7 in docs/design/database.md). Each restore of the servers'
/// store raises the floor of events, and so ends one. They are negative, unlike those of a database.</summary>
internal static class StoreEras
{
    /// <param name="floor">The floor of events with which a session was registered; 0: there was no restore.</param>
    public static long Of(long floor) => -1 - floor;

    public static bool HasEnded(long era, long floor) => era < 0 && era > Of(floor);
}
