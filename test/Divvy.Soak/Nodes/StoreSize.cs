using System.Text;
using System.Text.Json;

namespace Divvy.Soak.Nodes;

/// <summary>What a member's next snapshot will hold.</summary>
/// <param name="Bytes">The size of the keys with their history, without the entries of the logs.</param>
/// <param name="LogEntries">The entries of the audit log and of the event log, which take hours to reach their limits.</param>
internal sealed record StoreSize(double Bytes, int LogEntries)
{
    /// <summary>What the store counts for each key, beside its bytes and those of its value.</summary>
    private const int OverheadBytes = 112;

    private static readonly string[] logs = ["/divvy-audit", "/shard-distributor/events"];

    /// <exception cref="IOException">The node does not respond.</exception>
    public static async Task<StoreSize> MeasureAsync(NodePorts node)
    {
        List<Entry> entries = [];
        foreach (var log in logs)
            entries.AddRange(await ListAsync(node, log));
        var logBytes = entries.Sum(entry => entry.Key.Length + entry.Value.Length + OverheadBytes);
        return new(await ReadBytesInUseAsync(node) - logBytes, entries.Count);
    }

    private static async Task<Entry[]> ListAsync(NodePorts node, string folder)
    {
        // The digit follows the slash in ASCII.
        var range = new { key = Encoding.UTF8.GetBytes($"{folder}/"), range_end = Encoding.UTF8.GetBytes($"{folder}0") };
        var response = await NodeClient.SendAsync(node.Admin, HttpMethod.Post, "v3/kv/range", range);
        if (response.Status != 200)
            throw new IOException(response.Body);
        return JsonSerializer.Deserialize<Page>(response.Body, JsonSerializerOptions.Web)!.Kvs ?? [];
    }

    private static async Task<double> ReadBytesInUseAsync(NodePorts node)
    {
        const string metric = "etcd_mvcc_db_total_size_in_use_in_bytes ";
        var response = await NodeClient.SendAsync(node.Admin, HttpMethod.Get, "metrics");
        var line = response.Body.Split('\n').FirstOrDefault(line => line.StartsWith(metric));
        return line is null ? throw new IOException(response.Body) : double.Parse(line[metric.Length..]);
    }

    private sealed record Page(Entry[]? Kvs);

    private sealed record Entry(byte[] Key, byte[] Value);
}
