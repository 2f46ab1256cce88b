using System.Text.Json.Nodes;

namespace Divvy.Packages.Tests.Pages;

/// <summary>The reference of the admin API lists the routes of openapi.json. <c>REWRITE_SCENARIOS=1</c> writes the page.
/// </summary>
public sealed class AdminApiPageTests
{
    private const string InNamespace = "/api/v1/namespaces/{ns}/";

    [Fact]
    public void Page_ListsEveryRoute()
    {
        var paths = JsonNode.Parse(Page.Text("src/Divvy.Coordination/Admin/openapi.json"))!["paths"]!.AsObject()
            .OrderBy(path => path.Key, StringComparer.Ordinal).ToLookup(path => path.Key.StartsWith(InNamespace));

        var tables = Table("Routes of the cluster", "", paths[false]) + Table("Routes of a namespace", InNamespace, paths[true]);

        Page.ShouldEndWith("docs/reference/admin-api.md", nameof(AdminApiPageTests), tables);
    }

    private static string Table(string title, string prefix, IEnumerable<KeyValuePair<string, JsonNode?>> paths)
    {
        var note = prefix == "" ? "" : $"These paths follow `{prefix}`.\n\n";
        var rows = paths.SelectMany(path => path.Value!.AsObject()
            .Select(method => Row($"{method.Key.ToUpperInvariant()} {path.Key[prefix.Length..]}", method.Value!)));
        return $"\n## {title}\n\n{note}|Request|Role|Query|Purpose|\n|---|---|---|---|\n{string.Concat(rows)}";
    }

    private static string Row(string request, JsonNode operation)
    {
        var description = $"{operation["description"]}";
        var role = description.StartsWith("Requires the role") ? $"`{description.Split(' ')[^1].TrimEnd('.')}`" : "None";
        var query = (operation["parameters"]?.AsArray() ?? [])
            .Where(parameter => $"{parameter!["in"]}" == "query").Select(parameter => $"`{parameter!["name"]}`");
        return $"|`{request}`|{role}|{string.Join(", ", query)}|{operation["summary"]}|\n";
    }
}
