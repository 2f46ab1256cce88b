using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Divvy.Client.Calls.Json;

/// <summary>Copies an object through JSON while it is being written, to see what its initializers restore.</summary>
internal static class TrialCopy
{
    [ThreadStatic]
    private static bool isCopying;

    /// <summary>Nested objects are checked when the real write reaches them.</summary>
    public static bool IsCopying => isCopying;

    /// <summary>Gets a member without the checks of a write, which fail if another member cannot be written yet.
    /// </summary>
    public static object? Peek(JsonPropertyInfo property, object owner)
    {
        var wasCopying = isCopying;
        isCopying = true;
        try
        {
            return property.Get!(owner);
        }
        finally
        {
            isCopying = wasCopying;
        }
    }

    public static object Of(object value, JsonTypeInfo info)
    {
        isCopying = true;
        try
        {
            return JsonSerializer.Deserialize(JsonSerializer.SerializeToUtf8Bytes(value, info), info)!;
        }
        finally
        {
            isCopying = false;
        }
    }
}
