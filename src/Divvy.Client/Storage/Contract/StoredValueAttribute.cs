namespace Divvy.Client.Storage;

/// <summary>Declares that the application keeps values of a type in a <see cref="ShardStore"/>, so that Divvy records
/// the type's shape and checks its changes.</summary>
/// <remarks>The source generator of Divvy.Sdk declares the types that your code passes to the store. Write the
/// attribute for a type that it cannot see, such as one that passes through a generic method of your own, or to keep
/// the <see cref="Name"/> of a type that you rename.</remarks>
/// <param name="type">The type of the values.</param>
[AttributeUsage(AttributeTargets.Assembly, AllowMultiple = true)]
public sealed class StoredValueAttribute(Type type) : Attribute
{
    /// <summary>The type of the values.</summary>
    public Type Type { get; } = type;

    /// <summary>The name under which the shape is recorded. Default: the type's name, with its namespace only if
    /// another stored type has the same name.</summary>
    public string? Name { get; set; }
}
