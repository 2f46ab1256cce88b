using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Divvy.Client.Calls.Json;

/// <summary>Finds out whether the code for an initial value hands out one object, such as a static <c>Empty</c>, that
/// its users can change.</summary>
internal static class SharedObjects
{
    private const int MaxDepth = 8;

    private static readonly ConditionalWeakTable<Type, List<FieldInfo>> fields = [];

    /// <summary>Whether two results of that code have such an object in common.</summary>
    public static bool Exist(object? first, object? second, int depth = 0)
    {
        if (first is null || first.GetType() != second?.GetType() || depth > MaxDepth)
            return false;
        if (ReferenceEquals(first, second) && IsMutable(first))
            return true;
        return PartsOf(first).Zip(PartsOf(second)).Any(pair => Exist(pair.First, pair.Second, depth + 1));
    }

    private static List<FieldInfo> FieldsOf(object value) => fields.GetValue(value.GetType(), TypeLayout.StateFields);

    private static bool IsMutable(object value) => value switch
    {
        Array array => array.Length > 0,
        _ when !TypeLayout.IsFramework(value.GetType()) && value is not IEnumerable =>
            FieldsOf(value).Any(field => !field.IsInitOnly),
        IList list => !list.IsReadOnly,
        IDictionary dictionary => !dictionary.IsReadOnly,
        _ => value is IEnumerable && value.GetType().Namespace == typeof(HashSet<>).Namespace,
    };

    private static IEnumerable<object?> PartsOf(object value) => value switch
    {
        _ when TypeLayout.IsScalar(value.GetType()) || ValueComparer.IsDefault(value) => [],
        IDictionary dictionary => dictionary.Values.Cast<object?>(),
        ICollection elements => elements.Cast<object?>(),
        _ when TypeLayout.IsFramework(value.GetType()) => [],
        _ => FieldsOf(value).Select(field => field.GetValue(value)),
    };
}
