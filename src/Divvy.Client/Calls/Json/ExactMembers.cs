using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Divvy.Client.Calls.Json;

/// <summary>Turns off the settings that would change a member when it is read. One that is left out would get its
/// initial value, and a collection that is populated would get its initial elements again.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2072", Justification = Trimming.InspectsOnly)]
internal static class ExactMembers
{
    private static readonly Func<object, object?, bool> always = static (_, _) => true;

    /// <param name="property">A member that has a field.</param>
    /// <param name="owner">The contract that has it.</param>
    /// <param name="plain">The options without Divvy's contracts.</param>
    public static void Apply(JsonPropertyInfo property, JsonTypeInfo owner, JsonSerializerOptions plain)
    {
        if (property.IsExtensionData)
            return;
        if (IsPopulated(property, owner) && property.PropertyType.IsAssignableTo(typeof(IEnumerable)))
            property.ObjectCreationHandling = JsonObjectCreationHandling.Replace;
        var condition = ConditionOf(property, owner);
        if (condition is JsonIgnoreCondition.WhenWriting || !MayBeOmitted(property))
            return;
        // Without an attribute, a condition is Divvy's own.
        if (condition is null && property.ShouldSerialize is not null)
            return;
        var omitsDefault = (condition ?? plain.DefaultIgnoreCondition)
            is JsonIgnoreCondition.WhenWritingDefault or JsonIgnoreCondition.WhenWritingNull;
        if (!omitsDefault || CanWriteDefault(property, plain))
            property.ShouldSerialize = always;
    }

    public static bool MayBeOmitted(JsonPropertyInfo property) => property.ShouldSerialize != always
        && (property.ShouldSerialize is not null || property.Options.DefaultIgnoreCondition != JsonIgnoreCondition.Never
            || property.Options.IgnoreReadOnlyProperties || property.Options.IgnoreReadOnlyFields);

    /// <summary>Whether a member is left out, or was by an earlier release, so that its initializer decides what is
    /// read.</summary>
    public static bool DependsOnInitializer(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        var declared = ConditionOf(property, owner);
        if (property.ShouldSerialize != always)
            return MayBeOmitted(property) && (property.ShouldSerialize is null || declared is not null);
        var condition = declared ?? property.Options.DefaultIgnoreCondition;
        var type = property.PropertyType;
        var takesNull = !type.IsValueType || Nullable.GetUnderlyingType(type) is not null;
        return condition is JsonIgnoreCondition.WhenWritingDefault
            || (condition is JsonIgnoreCondition.WhenWritingNull && takesNull);
    }

    /// <summary>Whether a member's JSON is the default of its type, which is what such a member has left out.</summary>
    public static bool IsDefault(JsonElement json, JsonPropertyInfo property)
    {
        var type = property.PropertyType;
        if (!type.IsValueType || Nullable.GetUnderlyingType(type) is not null)
            return json.ValueKind == JsonValueKind.Null;
        // With a converter, the default is still left out.
        return property.CustomConverter is null
            && RuntimeHelpers.GetUninitializedObject(type).Equals(json.Deserialize(property.Options.GetTypeInfo(type)));
    }

    public static bool IsPopulated(JsonPropertyInfo property, JsonTypeInfo owner) =>
        JsonObjectCreationHandling.Populate == (property.ObjectCreationHandling
            ?? owner.PreferredPropertyObjectCreationHandling ?? owner.Options.PreferredObjectCreationHandling);

    /// <summary>The attribute of a type does not reach the private fields that Divvy adds.</summary>
    private static JsonIgnoreCondition? ConditionOf(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        var member = property.AttributeProvider as MemberInfo;
        var ofType = member is FieldInfo { IsPublic: false } && !member.IsDefined(typeof(JsonIncludeAttribute))
            ? null
            : owner.Type.GetCustomAttribute<JsonIgnoreAttribute>(inherit: false);
        return (member?.GetCustomAttribute<JsonIgnoreAttribute>() ?? ofType)?.Condition;
    }

    /// <summary>Only leaving it out can store the default of an immutable array, or a null that its setter rejects.
    /// </summary>
    private static bool CanWriteDefault(JsonPropertyInfo property, JsonSerializerOptions plain)
    {
        var type = property.PropertyType;
        if (TypeLayout.HasCustomSetter(property.AttributeProvider))
            return false;
        if (!type.IsValueType || Nullable.GetUnderlyingType(type) is not null)
            return !plain.RespectNullableAnnotations || property is { IsGetNullable: true, IsSetNullable: true };
        try
        {
            var contract = plain.GetTypeInfo(type);
            var json = JsonSerializer.SerializeToUtf8Bytes(RuntimeHelpers.GetUninitializedObject(type), contract);
            return property.CustomConverter is null
                && ValueComparer.IsDefault(JsonSerializer.Deserialize(json, contract)!);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return false;
        }
    }
}
