using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Divvy.Client.Calls.Json;

/// <summary>The contract of a JSON object or collection whose inside Divvy can follow.</summary>
/// <param name="Info">The contract, which is that of the derived type if the JSON names one.</param>
/// <param name="Members">The members of an object; null for a list or dictionary.</param>
/// <param name="ElementType">The type of the elements of a list or dictionary.</param>
/// <param name="Discriminator">The member that names the derived type, if there is one.</param>
internal sealed record JsonShape(JsonTypeInfo Info, KnownMembers? Members, Type? ElementType, string? Discriminator)
{
    /// <summary>Null for a scalar, a collection of scalars, and whatever a converter writes.</summary>
    public static JsonShape? Of(JsonElement json, Type? type, JsonSerializerOptions options)
    {
        if (type is null || json.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array))
            return null;
        var declared = TypeLayout.Unwrap(type, options);
        if (TypeLayout.IsClassified(declared))
            return null;
        if (declared.Kind == JsonTypeInfoKind.Object)
        {
            if (json.ValueKind != JsonValueKind.Object)
                return null;
            var info = SchemaCheck.DerivedOf(json, declared);
            return new(info, KnownMembers.Of(info), null, declared.PolymorphismOptions?.TypeDiscriminatorPropertyName);
        }

        var elementType = declared.ElementType ?? ReadOnlyContracts.ElementTypeOf(declared);
        if (elementType is null || TypeLayout.IsScalar(elementType) || declared.PolymorphismOptions is not null)
            return null;
        return new(declared, null, elementType, null);
    }

    /// <summary>The members of an object or dictionary, or the elements of a list with their indexes as names.
    /// </summary>
    public static IEnumerable<(string Name, JsonElement Value)> PartsOf(JsonElement json) =>
        json.ValueKind == JsonValueKind.Array
            ? json.EnumerateArray().Select((element, index) => ($"{index}", element))
            : json.EnumerateObject().Select(member => (member.Name, member.Value));

    public bool IsUnknown(string name) => name != Discriminator && Members?.IsUnknown(name) == true;

    /// <summary>The type of a member or element; null if Divvy cannot follow its inside.</summary>
    public Type? TypeOf(string name)
    {
        if (Members is null)
            return ElementType;
        var property = Members.Find(name);
        var isPlainData = property is { CustomConverter: null, IsExtensionData: false, Get: not null }
            && ObjectContract.IsRead(property);
        return isPlainData ? property!.PropertyType : null;
    }

    /// <summary>The shape of a member or element.</summary>
    public JsonShape? ShapeOf(string name, JsonElement value) =>
        value.ValueKind is JsonValueKind.Object or JsonValueKind.Array ? Of(value, TypeOf(name), Info.Options) : null;

    /// <summary>The path of the first member, at any depth, that this version does not know; null if there is none.
    /// </summary>
    /// <param name="json">JSON of this shape.</param>
    /// <param name="skipsDefaults">Ignores members that have the default value of their type, or are empty.</param>
    public string? FindUnknownMember(JsonElement json, bool skipsDefaults = false)
    {
        foreach (var (name, value) in PartsOf(json))
        {
            if (IsUnknown(name) && !(skipsDefaults && IsDefault(value)))
                return name;
            if (ShapeOf(name, value)?.FindUnknownMember(value, skipsDefaults) is { } inner)
                return $"{name}.{inner}";
        }

        return null;
    }

    /// <summary>Text that is equal for two values if this version cannot tell them apart.</summary>
    public static string SignatureOf(JsonElement json, JsonShape? shape)
    {
        if (shape is null)
            return json.GetRawText();
        var text = new StringBuilder(shape.Info.Type.Name).Append('(');
        foreach (var (name, value) in shape.DataOf(json))
            text.Append($"{name.Length}:{name}={SignatureOf(value, shape.ShapeOf(name, value))},");
        return text.Append(')').ToString();
    }

    /// <summary>The signature of each of <see cref="KnownMembers.Data"/>; null where the object lacks it.</summary>
    public string?[] MemberSignaturesOf(JsonElement json) =>
    [
        .. Members!.Data.Select(property =>
            Members.ValueOf(json, property) is { } value ? SignatureOf(value, ShapeOf(property.Name, value)) : null),
    ];

    private IEnumerable<(string Name, JsonElement Value)> DataOf(JsonElement json)
    {
        if (Members is null)
            return PartsOf(json);
        return from property in Members.Data
               let value = Members.ValueOf(json, property)
               where value is not null
               select (property.Name, value.Value);
    }

    private static bool IsDefault(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Number => value.TryGetDouble(out var number) && number == 0,
        JsonValueKind.String => value.GetString() is "" or "\0" or "00:00:00" or "0001-01-01" or "0001-01-01T00:00:00"
            or "0001-01-01T00:00:00+00:00" or "00000000-0000-0000-0000-000000000000",
        JsonValueKind.Array => value.GetArrayLength() == 0,
        JsonValueKind.Object => value.GetPropertyCount() == 0,
        _ => value.ValueKind != JsonValueKind.True,
    };
}
