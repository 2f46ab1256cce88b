using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Divvy.Coordination.Admin;
using Divvy.Core.Assignment;
using Divvy.Core.Keys;
using Divvy.Core.Planning;

namespace Divvy.WebConsole.Verbs;

/// <summary>The settings of a namespace as a form.</summary>
internal static class SettingFields
{
    public static readonly IReadOnlyList<Field> OfCreation =
    [
        new("name", "Name"),
        new("layout", "Layout", "fixed", NamespaceSettings.WordsOf<NamespaceLayout>()),
        new("shards", "Shards", "20"),
        new("mode", "Mode", "exclusive", NamespaceSettings.WordsOf<OwnershipMode>()),
    ];

    private static readonly IReadOnlyList<Field> changeable =
    [
        new("shards", "Shards"),
        new("strategy", "Strategy", Choices: NamespaceSettings.WordsOf<PlacementStrategy>()),
        new("approval", "Approval of moves", Choices: ["true", "false"]),
        .. NamespaceSettings.Numbers.Select(setting => new Field(setting.Name, setting.Label)),
    ];

    /// <summary>Those that a namespace has, each with its value as the hint.</summary>
    public static IReadOnlyList<Field> Of(NamespaceView view)
    {
        var values = JsonSerializer.SerializeToNode(view, AdminJson.Default.NamespaceView)!;
        return
        [
            .. from one in changeable
               where values[one.Name] is not null && !(one.Name == "shards" && view.Layout == "listed")
               select one with { Hint = values[one.Name]!.ToString() },
        ];
    }

    public static string LabelOf(string name) => changeable.Concat(OfCreation).First(one => one.Name == name).Label;

    /// <summary>The body that the admin API would be sent.</summary>
    /// <exception cref="AdminException">A number is none.</exception>
    public static T Read<T>(Order order, JsonTypeInfo<T> type)
    {
        var body = new JsonObject();
        foreach (var (name, text) in order.Values)
        {
            var kind = type.Properties.First(property => property.Name == name).PropertyType;
            if (kind == typeof(string))
                body[name] = text;
            else if (kind == typeof(bool?))
                body[name] = text == "true";
            else if (int.TryParse(text.Replace("_", ""), CultureInfo.InvariantCulture, out var number))
                body[name] = number;
            else
                throw AdminException.BadRequest($"{LabelOf(name)}: '{text}' is not a whole number");
        }
        return body.Deserialize(type)!;
    }
}
