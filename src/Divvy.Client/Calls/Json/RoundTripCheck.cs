using System.Collections;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Divvy.Client.Calls.Json;

/// <summary>Reads an object back before it is written, for types whose constructor or setters may change or reject
/// what they are given.</summary>
internal sealed class RoundTripCheck(JsonTypeInfo info, Dictionary<JsonPropertyInfo, FieldInfo> fields)
{
    [ThreadStatic]
    private static bool isCopying;

    /// <summary>Nested objects are checked when the real write reaches them.</summary>
    public static bool IsCopying => isCopying;

    public void Run(object value)
    {
        if (isCopying)
            return;
        var copy = Copy(value);
        foreach (var (property, field) in fields)
        {
            if (property.CustomConverter is null && !IsSame(field.GetValue(value), field.GetValue(copy)))
            {
                throw new JsonException(
                    $"A constructor or setter changes {TypeNames.Of(info.Type)}.{TypeLayout.NameOf(field)} when"
                    + " the value is read. Add a parameterless constructor, and let setters store what they get.");
            }
        }
    }

    public object Copy(object value)
    {
        isCopying = true;
        try
        {
            return Read(JsonSerializer.SerializeToUtf8Bytes(value, info));
        }
        finally
        {
            isCopying = false;
        }
    }

    private object Read(byte[] json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, info)!;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            throw new JsonException(
                $"{TypeNames.Of(info.Type)} cannot be read back: {failure.SafeMessage()}", failure);
        }
    }

    /// <summary>A null may become the default that a constructor supplies.</summary>
    private static bool IsSame(object? written, object? read) => (written, read) switch
    {
        (null, _) => true,
        _ when TypeLayout.IsScalar(written.GetType()) => written.Equals(read),
        (ICollection before, ICollection after) => before.Count == after.Count,
        _ => true,
    };
}
