using System.Diagnostics;

namespace Divvy.Soak.Nodes;

/// <summary>Measures what the nodes together hold between two rounds.</summary>
internal static class ResourceMeter
{
    /// <summary>Null: a node is down or does not respond, which the rounds report.</summary>
    public static async Task<Dictionary<string, double>?> TryMeasureAsync(Fleet fleet, ProcessCluster cluster)
    {
        try
        {
            return new()
            {
                ["memory, MB"] = Sum(fleet, process => process.WorkingSet64) / 1e6,
                ["threads"] = Sum(fleet, process => process.Threads.Count),
                ["handles"] = Sum(fleet, process => process.HandleCount),
                ["data, MB"] = await fleet.MeasureDataAsync() / 1e6,
                [ResourceHistory.Logs] = fleet.MeasureLogs() / 1e6,
                ["stored values"] = (await cluster.ExportAsync()).Count,
            };
        }
        catch (Exception failure) when (failure is IOException or ArgumentException or InvalidOperationException)
        {
            return null;
        }
    }

    private static long Sum(Fleet fleet, Func<Process, long> measure) => fleet.Nodes.Sum(node =>
    {
        using var process = Process.GetProcessById(node.ProcessId);
        return measure(process);
    });
}
