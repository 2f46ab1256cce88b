using System.Text.Json.Nodes;

namespace Divvy.WebConsole.Metrics;

/// <summary>One of the files in deploy/etcd-lab/dashboards.</summary>
internal sealed record Dashboard(string Name, IReadOnlyList<Panel> Panels)
{
    public static IReadOnlyList<Dashboard> All { get; } =
        [.. new[] { "etcd", "puts", "ranges", "peers", "compaction", "defrag" }.Select(Read)];

    private static Dashboard Read(string name)
    {
        using var file = typeof(Dashboard).Assembly.GetManifestResourceStream($"dashboards/{name}.json")!;
        var panels = JsonNode.Parse(file)!["panels"]!.AsArray().Where(panel => panel!["targets"] is not null);
        return new Dashboard(name, [.. panels.Select(panel => new Panel(panel!))]);
    }
}
