namespace Divvy.Client.Calls.Json;

/// <summary>How types are named on the wire and in messages.</summary>
internal static class TypeNames
{
    /// <summary><c>List&lt;Int32&gt;</c> for generic types, so that they differ.</summary>
    public static string Of(Type type) => !type.IsGenericType
        ? type.Name
        : $"{type.Name.Split('`')[0]}<{string.Join(',', type.GetGenericArguments().Select(Of))}>";
}
