using System.Text.Json;
using System.Text.Json.Nodes;

namespace Divvy.StorageFormats.Shapes;

/// <summary>Gives the enums in a member's default their stored numbers, at any depth.</summary>
internal static class StoredDefaults
{
    public static string Of(string json, TypeShape type, ShapeIndex shapes)
    {
        var isRenumbered = shapes.Reach([type.Name]).Any(one => one.Members.Any(member => member.HasStoredNumber));
        return isRenumbered ? Convert(JsonElement.Parse(json), type, shapes)?.ToJsonString() ?? json : json;
    }

    private static JsonNode? Convert(JsonElement json, TypeShape type, ShapeIndex shapes) => json.ValueKind switch
    {
        not JsonValueKind.Null when type.IsNullable => Convert(json, shapes[type.Element], shapes),
        JsonValueKind.Number when type.IsNumbered && json.TryGetInt64(out var number) =>
            new EnumNumbers(type).ToStored(number),
        JsonValueKind.Array when type.Kind == TypeKind.List =>
            new JsonArray([.. json.EnumerateArray().Select(one => Convert(one, shapes[type.Element], shapes))]),
        JsonValueKind.Object when type.Kind is TypeKind.Object or TypeKind.Dictionary =>
            new JsonObject(json.EnumerateObject().Select(one => ConvertPart(one, type, shapes))),
        _ => JsonNode.Parse(json.GetRawText()),
    };

    private static KeyValuePair<string, JsonNode?> ConvertPart(JsonProperty part, TypeShape owner, ShapeIndex shapes)
    {
        var type = owner.Kind == TypeKind.Dictionary ? owner.Element : owner.Find(part.Name)?.Type;
        return new(part.Name, Convert(part.Value, type is null ? new() : shapes[type], shapes));
    }
}
