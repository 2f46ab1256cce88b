using System.Diagnostics.CodeAnalysis;

namespace Divvy.Entities;

/// <summary>States that a class of the assembly opens a collection. Only generated code uses it.</summary>
/// <param name="owner">The full name of the class, as reflection spells it.</param>
/// <param name="name">The name of the collection, with an asterisk for each part that is not constant.</param>
/// <param name="types">The type of a dictionary's keys, and then that of the items. Each is a <see cref="Type"/>, the
/// full name of a private type, or the index of a type parameter of the class. A generic definition and
/// <see cref="Array"/> are followed by their arguments.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
[AttributeUsage(AttributeTargets.Assembly, AllowMultiple = true)]
public sealed class StoredItemsAttribute(string owner, string name, params object[] types) : Attribute
{
    private const string IsKept = "The code that opens the collection uses the same type.";

    /// <summary>The names of the elements of the tuples in its keys and items, with commas between them.</summary>
    public string TupleNames { get; set; } = "";

    /// <summary>Whether the collection takes its items from a member of the state.</summary>
    public bool HasFormer { get; set; }

    internal string Name => name;

    /// <summary>Null: another class opens the collection, or trimming has removed that code.</summary>
    internal Type[]? FindTypes(Type opener)
    {
        var definition = opener.IsGenericType ? opener.GetGenericTypeDefinition() : opener;
        if (definition.FullName != owner)
            return null;
        var rest = new Queue<object>(types);
        List<Type> found = [];
        while (rest.Count > 0)
        {
            if (Read(rest, opener) is not { } type)
                return null;
            found.Add(type);
        }
        return [.. found];
    }

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = IsKept)]
    [UnconditionalSuppressMessage("Trimming", "IL2055", Justification = IsKept)]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = IsKept)]
    private static Type? Read(Queue<object> rest, Type opener)
    {
        var type = rest.Dequeue() switch
        {
            int index => opener.GenericTypeArguments[index],
            string hidden => EntityType.BasesOf(opener).Select(one => one.Assembly.GetType(hidden))
                .FirstOrDefault(one => one is not null),
            var named => (Type)named,
        };
        if (type == typeof(Array) && rest.Count > 0)
            return Read(rest, opener)?.MakeArrayType();
        if (type is not { IsGenericTypeDefinition: true })
            return type;
        var parameters = type.GetGenericArguments();
        var arguments = parameters.Select(_ => Read(rest, opener)).OfType<Type>().ToArray();
        return arguments.Length == parameters.Length ? type.MakeGenericType(arguments) : null;
    }
}
