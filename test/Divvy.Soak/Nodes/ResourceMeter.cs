using System.Diagnostics;

namespace Divvy.Soak.Nodes;

/// <summary>Measures what the nodes hold between two rounds. If there is a survivor, only its process is measured,
/// because the restarts of the others would hide its growth.</summary>
internal static class ResourceMeter
{
    /// <summary>Null: a node is down or does not respond, which the rounds report.</summary>
    public static async Task<Dictionary<string, double>?> TryMeasureAsync(Fleet fleet, ProcessCluster cluster)
    {
        var nodes = fleet.Survivor is { } survivor ? [survivor] : fleet.Nodes;
        try
        {
            var heaps = await Task.WhenAll(nodes.Select(MeasureHeapAsync));
            var store = await StoreSize.MeasureAsync(nodes[0].Ports);
            var sample = new Dictionary<string, double>
            {
                ["memory, MB"] = Sum(nodes, process => process.WorkingSet64) / 1e6,
                ["live heap, kB"] = heaps.Sum() / 1e3,
                ["threads"] = Sum(nodes, process => process.Threads.Count),
                ["handles"] = Sum(nodes, process => process.HandleCount),
                [ResourceHistory.Files] = fleet.MeasureFiles() / 1e6,
                [ResourceHistory.Store] = store.Bytes / 1e3,
                [ResourceHistory.LogEntries] = store.LogEntries,
                [ResourceHistory.Values] = (await cluster.ExportAsync()).Count,
            };
            if (await fleet.MeasureDatabaseAsync() is { } database)
                sample["database, kB"] = database / 1e3;
            return sample;
        }
        catch (Exception failure) when (failure is IOException or ArgumentException or InvalidOperationException)
        {
            return null;
        }
    }

    private static async Task<long> MeasureHeapAsync(NodeProcess node)
    {
        var response = await NodeClient.SendAsync(node.Ports.Application, HttpMethod.Post, "collect");
        return long.TryParse(response.Body, out var bytes) ? bytes : throw new IOException(response.Body);
    }

    private static long Sum(IEnumerable<NodeProcess> nodes, Func<Process, long> measure) => nodes.Sum(node =>
    {
        using var process = Process.GetProcessById(node.ProcessId);
        return measure(process);
    });
}
