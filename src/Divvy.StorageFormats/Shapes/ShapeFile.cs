using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;

namespace Divvy.StorageFormats.Shapes;

/// <summary>The text of a build's shapes, which is kept beside its code. It is the JSON form of shapes.proto with short
/// names of kinds, and with one line for each place and member.</summary>
internal static class ShapeFile
{
    /// <summary>Follows the namespace in the name of a file.</summary>
    public const string Suffix = ".shapes.json";

    private const int Version = 2;

    /// <summary>Version 0.4.0 has written it, without rules.</summary>
    private const int FirstVersion = 1;

    private const string VersionName = "version";
    private const string EarlierName = "beforeMigrations";

    /// <summary>A merge that was resolved by hand can leave a comma behind.</summary>
    private static readonly JsonDocumentOptions reading =
        new() { AllowTrailingCommas = true, AllowDuplicateProperties = false };

    public static string Write(ShapeSet set) => Write(new ShapeSnapshot(set, []));

    public static string Write(ShapeSnapshot snapshot)
    {
        var json = ToJson(snapshot.Current);
        json.Insert(0, VersionName, Version);
        if (snapshot.Earlier.Count > 0)
            json[EarlierName] = new JsonArray([.. snapshot.Earlier.Select(ToJson)]);
        return JsonLayout.Write(json);
    }

    /// <summary>The shapes of the build that has written a file.</summary>
    /// <exception cref="InvalidDataException">The text is damaged.</exception>
    public static ShapeSet Parse(string text) => ParseSnapshot(text).Current;

    /// <exception cref="InvalidDataException">The text is damaged.</exception>
    public static ShapeSnapshot ParseSnapshot(string text)
    {
        text = text.TrimStart('\uFEFF');
        if (Array.FindIndex(text.Split('\n'), IsMergeMarker) is >= 0 and var line)
            throw Damaged($"Line {line + 1} is the marker of a merge conflict.");
        try
        {
            if (JsonNode.Parse(text, documentOptions: reading) is not JsonObject json
                || json[VersionName] is not { } version)
                throw Damaged($"It is not a JSON object with a \"{VersionName}\".");
            if ((int)version is not (Version or FirstVersion))
                throw Damaged($"It has version {version}, and this release of Divvy reads version {Version}.");
            List<ShapeSet> earlier = [.. json[EarlierName]?.AsArray().Select(FromJson) ?? []];
            json.Remove(VersionName);
            json.Remove(EarlierName);
            return new(FromJson(json), earlier) { HasRules = (int)version != FirstVersion };
        }
        catch (Exception failure) when (failure
            is JsonException or IOException or InvalidOperationException or FormatException or ArgumentException)
        {
            throw Damaged(failure.Message);
        }
    }

    private static bool IsMergeMarker(string line) =>
        line.Length >= 7 && line[..7] is "<<<<<<<" or "=======" or ">>>>>>>";

    private static InvalidDataException Damaged(string cause) => new($"The file of shapes cannot be read. {cause}");

    private static JsonObject ToJson(ShapeSet set)
    {
        var json = JsonNode.Parse(JsonFormatter.Default.Format(set))!.AsObject();
        foreach (var (item, place) in ItemsOf(json, "places").Zip(set.Places))
            WriteKind(item, place.Kind, position: 0);
        foreach (var (item, type) in ItemsOf(json, "types").Zip(set.Types_))
            WriteKind(item, type.Kind, position: 1);
        return json;
    }

    private static ShapeSet FromJson(JsonNode? json)
    {
        if (json is not JsonObject)
            throw Damaged($"An item of \"{EarlierName}\" is not an object.");
        foreach (var place in ItemsOf(json, "places"))
            place["kind"] = (int)ReadKind<PlaceKind>(place);
        foreach (var type in ItemsOf(json, "types"))
            type["kind"] = (int)ReadKind<TypeKind>(type);
        var set = JsonParser.Default.Parse<ShapeSet>(json.ToJsonString());
        return ShapeSetValidator.Problems(set).FirstOrDefault() is { } problem ? throw Damaged(problem) : set;
    }

    private static IEnumerable<JsonObject> ItemsOf(JsonNode json, string name) =>
        (json[name] as JsonArray)?.OfType<JsonObject>() ?? [];

    private static void WriteKind(JsonObject item, Enum kind, int position)
    {
        item.Remove("kind");
        item.Insert(position, "kind", kind.ToString());
    }

    private static T ReadKind<T>(JsonObject item)
        where T : struct, Enum
    {
        var name = item["kind"]?.ToString();
        return Enum.TryParse<T>(name, out var kind) && Enum.GetName(kind) == name
            ? kind
            : throw Damaged($"{item.GetPath()} has the unknown kind '{name}'.");
    }
}
