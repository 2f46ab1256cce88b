using System.Text.Json;
using System.Text.Json.Nodes;

namespace Divvy.StorageFormats.Shapes;

/// <summary>Creates a value as a version writes it, with every member set and one element in each collection.</summary>
internal static class ShapeSample
{
    private const int MaxDepth = 30;

    public static JsonElement Of(TypeShape type, ShapeIndex shapes) =>
        JsonElement.Parse(Create(type, shapes, [], 0)?.ToJsonString() ?? "null");

    /// <summary>Each class appears once, and is null wherever it is used again.</summary>
    private static JsonNode? Create(TypeShape type, ShapeIndex shapes, HashSet<string> seen, int depth)
    {
        if (depth > MaxDepth || (type is { Kind: TypeKind.Object, IsNeverNull: false } && !seen.Add(type.Name)))
            return null;
        return type.Kind switch
        {
            TypeKind.Boolean => true,
            TypeKind.Number or TypeKind.Enum or TypeKind.Flags => 1,
            TypeKind.Text or TypeKind.Names => "text",
            _ when type.IsNullable => Part(type.Element),
            TypeKind.List => new JsonArray(Part(type.Element)),
            TypeKind.Dictionary => new JsonObject { ["1"] = Part(type.Element) },
            TypeKind.Object when type is { Form: TypeShape.Abstract, Derived: [var first, ..] } => Derived(first),
            TypeKind.Object => new JsonObject(type.Members.DistinctBy(member => member.Name)
                .Select(member => KeyValuePair.Create(member.Name, Part(member.Type)))),
            _ => null,
        };

        JsonNode? Part(string name) => Create(shapes.Written(name), shapes, seen, depth + 1);

        JsonObject? Derived(MemberShape derived)
        {
            var value = Part(derived.Type) as JsonObject;
            value?[type.Discriminator] = derived.Name;
            return value;
        }
    }
}
