#pragma warning disable IDE0130 // Divvy recognizes the tool by its namespace.
namespace Coverlet.Core.Instrumentation.Tracker;

/// <summary>Stands for the class that coverlet adds to an assembly.</summary>
internal static class Hits
{
    public static int Last { get; private set; }

    public static void RecordHit(int index) => Last = index;
}
