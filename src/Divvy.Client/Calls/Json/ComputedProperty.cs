using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Divvy.Client.Calls.Json;

/// <summary>Writes a property that is computed from other members. It is never read back, so it cannot lose anything:
/// it is written without checks, and it is left out if computing or writing it fails.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2072", Justification = Trimming.InspectsOnly)]
internal static class ComputedProperty
{
    private const int DefaultMaxDepth = 64;

    /// <summary>Passes the failure of a getter to the condition that System.Text.Json evaluates right after it.
    /// </summary>
    [ThreadStatic]
    private static bool hasFailed;

    /// <summary>Leaves the property out whenever its getter throws.</summary>
    public static void OmitOnFailure(JsonPropertyInfo property)
    {
        // A condition would override this option, under which the getter is not called.
        if (property.Options.IgnoreReadOnlyProperties && property.ShouldSerialize is null)
            return;
        var get = property.Get!;
        var isStruct = property.PropertyType.IsValueType && Nullable.GetUnderlyingType(property.PropertyType) is null;
        var placeholder = isStruct ? RuntimeHelpers.GetUninitializedObject(property.PropertyType) : null;
        var condition = property.ShouldSerialize ?? DefaultCondition(property.Options, placeholder);
        property.Get = owner =>
        {
            try
            {
                var value = get(owner);
                hasFailed = false;
                return value;
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                hasFailed = true;
                return placeholder;
            }
        };
        property.ShouldSerialize = (owner, value) =>
            !hasFailed && CanWrite(property, value) && condition?.Invoke(owner, value) != false;
    }

    /// <summary>Lets the getter of a property that is declared as <see cref="object"/> serialize its result. A query or
    /// a nested object can also throw while it is being written, when it would be too late to leave it out.</summary>
    public static void SerializeInGetter(JsonPropertyInfo property, Type declared, JsonSerializerOptions plain)
    {
        var get = property.Get!;
        var condition = property.ShouldSerialize;
        property.CustomConverter = new SerializedConverter();
        property.Get = owner => get(owner) is { } value ? Serialize(value, plain.GetTypeInfo(declared)) : null;
        if (condition is not null)
            property.ShouldSerialize = (owner, result) => condition(owner, (result as Serialized)?.Value);
    }

    /// <summary>What the options ask for. A property's own condition replaces it.</summary>
    private static Func<object, object?, bool>? DefaultCondition(JsonSerializerOptions options, object? defaultValue) =>
        options.DefaultIgnoreCondition switch
        {
            JsonIgnoreCondition.WhenWritingNull => (_, value) => value is not null,
            JsonIgnoreCondition.WhenWritingDefault => (_, value) => !Equals(value, defaultValue),
            _ => null,
        };

    private static Serialized Serialize(object value, JsonTypeInfo info)
    {
        var output = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(output);
        JsonSerializer.Serialize(writer, value, info);
        writer.Flush();
        return new(value, output.WrittenMemory);
    }

    /// <summary>A floating-point division by zero does not throw, but not all options can write its result.</summary>
    private static bool CanWrite(JsonPropertyInfo property, object? value)
    {
        var isFinite = value switch
        {
            double number => double.IsFinite(number),
            float number => float.IsFinite(number),
            _ => true,
        };
        const JsonNumberHandling AsText =
            JsonNumberHandling.AllowNamedFloatingPointLiterals | JsonNumberHandling.WriteAsString;
        return isFinite || property.CustomConverter is not null
            || ((property.NumberHandling ?? property.Options.NumberHandling) & AsText) != 0;
    }

    private sealed record Serialized(object Value, ReadOnlyMemory<byte> Json);

    private sealed class SerializedConverter : JsonConverter<object>
    {
        public override object Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException("A computed property has no setter.");

        /// <summary>Writes null instead of a result that would make the whole value too deep to read.</summary>
        public override void Write(Utf8JsonWriter writer, object value, JsonSerializerOptions options)
        {
            var json = ((Serialized)value).Json.Span;
            var levels = (options.MaxDepth is 0 ? DefaultMaxDepth : options.MaxDepth) - writer.CurrentDepth;
            writer.WriteRawValue(IsDeeper(json, levels) ? "null"u8 : json, skipInputValidation: true);
        }

        private static bool IsDeeper(ReadOnlySpan<byte> json, int levels)
        {
            if (json.Count((byte)'{') + json.Count((byte)'[') <= levels)
                return false;
            var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = int.MaxValue });
            while (reader.Read())
            {
                if (reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray
                    && reader.CurrentDepth >= levels)
                    return true;
            }

            return false;
        }
    }
}
