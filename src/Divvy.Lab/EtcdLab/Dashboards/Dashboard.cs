using System.Text.Json;

namespace Divvy.Lab.EtcdLab.Dashboards;

/// <summary>A query of a panel, and what its series are called: labels in double braces.</summary>
internal sealed record PanelQuery(string Expression, string Legend);

/// <summary>A panel, with Grafana's name of its unit.</summary>
internal sealed record Panel(string Title, string Unit, IReadOnlyList<PanelQuery> Queries);

/// <summary>One of the Grafana dashboards in deploy/etcd-lab, as far as it takes to draw it.</summary>
internal sealed record Dashboard(string Title, string Uid, IReadOnlyList<Panel> Panels)
{
    public static Dashboard Load(string name)
    {
        using var stream = typeof(Dashboard).Assembly.GetManifestResourceStream($"etcd-lab/{name}.json")!;
        using var document = JsonDocument.Parse(stream);
        var root = document.RootElement;
        var panels =
            from panel in root.GetProperty("panels").EnumerateArray()
            where Text(panel, "type") != "row"
            let unit = Text(panel.GetProperty("fieldConfig").GetProperty("defaults"), "unit")
            let queries = panel.GetProperty("targets").EnumerateArray()
                .Select(target => new PanelQuery(Text(target, "expr"), Text(target, "legendFormat")))
            select new Panel(Text(panel, "title"), unit, [.. queries]);
        return new Dashboard(Text(root, "title"), Text(root, "uid"), [.. panels]);
    }

    private static string Text(JsonElement element, string name) => element.GetProperty(name).GetString()!;
}
