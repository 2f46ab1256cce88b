using System.Collections;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Divvy.Client.Calls.Json;

/// <summary>Finds the member that made a write fail, by writing the parts of the value one by one.</summary>
internal static class WriteFailure
{
    private const int MaxDepth = 70;
    private const string OfClass = "Divvy.IsOfClass";

    /// <summary>Whether a write has failed because of an object's class, and not because a member is unset.</summary>
    public static bool IsOfClass(NotSupportedException failure) => failure.Data.Contains(OfClass);

    public static NotSupportedException Explain(object? value, JsonTypeInfo info, Exception failure)
    {
        var root = TypeNames.Of(info.Type);
        var reason = failure.SafeMessage();
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance);
        string? member = null;
        for (var depth = 0; value is not null && depth < MaxDepth; depth++)
        {
            if (!seen.Add(value))
            {
                reason = "It refers to an object that contains it. Store an id instead of the reference.";
                break;
            }

            if (FindFailingPart(value, info) is not { } part)
                break;
            (value, info, member) = (part.Value, part.Info, part.Member ?? member);
        }

        var remedy = value is not null && ValueComparer.IsDefault(value)
            ? "It has not been set. Set it, give it an initial value, or make it nullable."
            : "[JsonIgnore] excludes a member.";
        var explained = new NotSupportedException(
            member is null
                ? $"Cannot serialize {root}. {reason}"
                : $"Cannot serialize {root} because of {member}. {reason} {remedy}",
            failure);
        if (value is not (null or ValueType) && IsRejected(value, info))
            explained.Data[OfClass] = true;
        return explained;
    }

    private static bool IsRejected(object value, JsonTypeInfo info)
    {
        try
        {
            info.OnSerializing?.Invoke(value);
            // The serializer itself rejects a class such as a delegate. A plain object stands for a later value.
            return info.Kind == JsonTypeInfoKind.None && info.Type != typeof(object)
                && TypeLayout.IsFramework(value.GetType());
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return failure is JsonException { Path: null };
        }
    }

    private static Part? FindFailingPart(object value, JsonTypeInfo info)
    {
        try
        {
            if (info.PolymorphismOptions?.DerivedTypes.Any(one => one.DerivedType == value.GetType()) == true
                || Nullable.GetUnderlyingType(info.Type) is not null)
                info = info.Options.GetTypeInfo(value.GetType());
            // If the value itself is rejected, its parts do not matter.
            info.OnSerializing?.Invoke(value);
        }
        catch (JsonException rejection) when (rejection.Path is null)
        {
            return null;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // The check has failed on one of the parts.
        }

        try
        {
            return PartsOf(value, info).FirstOrDefault(Fails);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return null;
        }
    }

    private static IEnumerable<Part> PartsOf(object value, JsonTypeInfo info)
    {
        if (info.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary)
        {
            var elements = (value as IDictionary)?.Values ?? (IEnumerable)value;
            return elements.Cast<object?>().Select(one => new Part(one, info.Options.GetTypeInfo(info.ElementType!)));
        }

        return from property in info.Properties
               where property is { Get: not null, CustomConverter: null }
               let part = property.Get!(value)
               where property.ShouldSerialize?.Invoke(value, part) != false
               let name = property.AttributeProvider is FieldInfo field
                   ? TypeLayout.NameOf(field)
                   : (property.AttributeProvider as MemberInfo)?.Name
               select new Part(
                   part, info.Options.GetTypeInfo(property.PropertyType), $"{TypeNames.Of(info.Type)}.{name}");
    }

    private static bool Fails(Part part)
    {
        try
        {
            JsonSerializer.Serialize(Stream.Null, part.Value, part.Info);
            return false;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return true;
        }
    }

    private sealed record Part(object? Value, JsonTypeInfo Info, string? Member = null);
}
