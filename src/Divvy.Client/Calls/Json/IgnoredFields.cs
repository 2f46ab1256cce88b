using System.Collections;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;

namespace Divvy.Client.Calls.Json;

/// <summary>Watches the ignored members of a type whose constructor gets no arguments when it is read. What that
/// constructor has computed into them is lost, so a write that has any is an <see cref="InexactWrite"/>.</summary>
internal static class IgnoredFields
{
    public static void Watch(JsonTypeInfo info)
    {
        var ignored = TypeLayout.IgnoredFields(info.Type).ToArray();
        if (ignored.Length == 0 || info.CreateObject is not { } create)
            return;
        var blank = new Lazy<object>(create);
        info.OnSerializing += value =>
        {
            if (!Array.TrueForAll(ignored, field => IsAsIn(blank.Value, value, field)))
                InexactWrite.Note();
        };
    }

    private static bool IsAsIn(object blank, object value, FieldInfo field) =>
        (IsEmpty(field.GetValue(value)) && IsEmpty(field.GetValue(blank)))
        || ValueComparer.HaveEqualValue(field, value, blank);

    private static bool IsEmpty(object? value) => value is not ValueType and ICollection { Count: 0 };
}
